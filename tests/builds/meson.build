# The same tree in other builds and on other systems. Each is a check of its own that uses all
# processors, so two run at a time. Each is a part of `make check-all`, under this name. Until a
# part has been timed, its priority decides whether it runs before or after the other tests.
variant = find_program('../../tools/variant.sh')
bare_debian = find_program('../../tools/debian.sh')
part = {'suite': ['builds', 'all', 'caller'], 'timeout': 10800}
foreach name, seconds : {'asan': 1000, 'tsan': 270, 'clang': 220, 'generic': 830}
  test(name, variant, args: [meson.project_build_root(), name], priority: seconds, kwargs: part)
endforeach
# It repeats CI, so only `make night` has it. lint/linters-C has run by then, and test_env leads to
# its stamps.
test('debian12', bare_debian, args: ['12', 'ci'], env: test_env, priority: 1000,
     kwargs: part + {'suite': part['suite'] + 'night'})
test('debian13', bare_debian, args: ['13', 'demo', 'newer', 'readme'], priority: 600, kwargs: part)
# Each system once. The BSDs have the other processor of a Mac, and `make cross` has that Mac too.
test('cross', python, protocol: 'tap', env: test_env, priority: 280, kwargs: part,
     args: [files('../../tools/cross.py'), meson.project_build_root(), 'macos-arm64', 'freebsd',
            'netbsd'])
test('pytest', python, args: pytest + meson.current_source_dir(), env: test_env, kwargs: part)
