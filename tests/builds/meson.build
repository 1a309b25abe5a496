# The same tree in other builds and on other systems. Each is a check of its own that uses all
# processors, so they run one after another. Each is a part of `make check-all`, under this name.
variant = find_program('../../tools/variant.sh')
bare_debian = find_program('../../tools/debian.sh')
part = {'suite': ['builds', 'all', 'caller'], 'is_parallel': false, 'timeout': 10800}
foreach name : ['asan', 'tsan', 'clang', 'generic']
  test(name, variant, args: [meson.project_build_root(), name], kwargs: part)
endforeach
test('debian12', bare_debian, args: ['12', 'ci'], kwargs: part)
test('debian13', bare_debian, args: '13', kwargs: part)
test('cross', python, args: [files('../../tools/cross.py'), meson.project_build_root()],
     protocol: 'tap', env: test_env, kwargs: part)
test('pythons', python, args: files('../python/versions.py'), protocol: 'tap', env: test_env,
     kwargs: part)
