# Checks of style and layering. The symbol check needs a build without instrumentation.
lint = ['lint', 'caller']
foreach name, script : {'layers': 'check-layers.py', 'tidy': 'tidy.py',
                        'web page': 'check-page.py', 'portable': 'check-portable.py',
                        'rooms': 'check-rooms.py', 'words': 'check-words.py',
                        'protocol documented': 'check-protocol.py',
                        'layouts': 'check-layouts.py',
                        'manual pages': 'check-man.py', 'documents': 'check-docs.py',
                        'surface': 'check-surface.py', 'reference': 'check-reference.py',
                        'rows of nodes': 'mpp-rows.py', 'packaging': 'check-packaging.py',
                        'version': 'check-version.py', 'settings': 'check-settings.py'}
  if fs.exists('../../tools' / script)
    test(name, python, args: files('../../tools' / script), suite: lint, protocol: 'tap',
         env: test_env, timeout: 120)
  endif
endforeach
# clang-tidy takes all processors, so no other test runs beside it.
foreach part, seconds : {'C': 240, 'shell': 0, 'Python': 15, 'list': 0}
  test('linters-' + part, python, suite: lint, protocol: 'tap', env: test_env, timeout: 7200,
       args: [files('../../tools/check-linters.py'), meson.project_build_root(), part],
       priority: seconds, is_parallel: part != 'C')
endforeach
test('plain', python, suite: lint, protocol: 'tap', env: test_env, timeout: 900,
     args: [files('../../tools/check-plain.py'), meson.project_build_root()])
# The checks themselves find what they should.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: lint,
     env: test_env)

pure_archives = []
fs.read('../../tools/layers.txt') # so that a change of it configures again
foreach layer : run_command(python, files('../../tools/layers.py'), check: true).stdout().split()
  if is_variable(layer + '_lib')
    pure_archives += get_variable(layer + '_lib')
  endif
endforeach
if get_option('b_sanitize') == 'none' and not get_option('b_coverage') and not get_option('b_lto')
  test('pure', files('../../tools/check-pure.sh'), suite: lint, protocol: 'tap', env: test_env,
       args: [find_program('nm').full_path()] + pure_archives)
endif

# The last of all: the tests that tests/surface.md names have run.
test('surface-ran', python, suite: ['surface', 'caller'], protocol: 'tap', env: test_env,
     is_parallel: false,
     args: [files('../../tools/check-surface.py'), '--ran',
            meson.project_build_root() / 'check' / 'results.json'])
