# The same tree in other builds and on other systems. Each is a check of its own that uses all
# processors, so they run last, two at a time. Each is a part of `make check-all`, under this name.
variant = find_program('../../tools/variant.sh')
bare_debian = find_program('../../tools/debian.sh')
part = {'suite': ['builds', 'all', 'caller'], 'timeout': 10800}
foreach name : ['asan', 'tsan', 'clang', 'generic']
  test(name, variant, args: [meson.project_build_root(), name], kwargs: part)
endforeach
# lint/linters-C has run by then, and test_env leads to its stamps.
test('debian12', bare_debian, args: ['12', 'ci'], env: test_env, priority: 1000, kwargs: part)
test('debian13', bare_debian, args: ['13', 'demo', 'newer', 'readme'], kwargs: part)
# Each system once. The BSDs have the other processor of a Mac, and `make cross` has that Mac too.
test('cross', python, protocol: 'tap', env: test_env, kwargs: part,
     args: [files('../../tools/cross.py'), meson.project_build_root(), 'macos-arm64', 'freebsd',
            'netbsd'])
test('pytest', python, args: pytest + meson.current_source_dir(), env: test_env, kwargs: part)
