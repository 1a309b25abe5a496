# Checks of style and layering. The symbol check needs a build without instrumentation.
foreach name, script : {'layers': 'check-layers.py', 'tidy': 'tidy.py',
                        'web page': 'check-page.py',
                        'rooms of the core': 'check-rooms.py', 'words': 'check-words.py',
                        'protocol documented': 'check-protocol.py',
                        'released layouts': 'check-layouts.py',
                        'manual pages': 'check-man.py', 'documents': 'check-docs.py',
                        'surface': 'check-surface.py', 'python': 'check-python.py',
                        'rows of nodes': 'mpp-rows.py', 'packaging': 'check-packaging.py',
                        'version': 'check-version.py'}
  if fs.exists('../../tools' / script)
    test(name, python, args: files('../../tools' / script), suite: 'lint', protocol: 'tap',
         env: test_env, timeout: 120)
  endif
endforeach
test('check of words', python, args: files('words.py'), suite: 'lint', protocol: 'tap',
     env: test_env)

pure_archives = []
foreach layer : ['base', 'wire', 'link', 'log', 'detect', 'pool', 'core', 'client', 'direct',
                 'fabric', 'deploy', 'jobs', 'trc']
  if is_variable(layer + '_lib')
    pure_archives += get_variable(layer + '_lib')
  endif
endforeach
if get_option('b_sanitize') == 'none' and not get_option('b_coverage') and not get_option('b_lto')
  test('pure', files('../../tools/check-pure.sh'), suite: 'lint', protocol: 'tap', env: test_env,
       args: [find_program('nm').full_path()] + pure_archives)
endif

# The last of all: the tests that tests/surface.md names have run.
test('surface-ran', python, suite: 'surface', protocol: 'tap', env: test_env,
     args: [files('../../tools/check-surface.py'), '--ran',
            meson.project_build_root() / 'check' / 'results.json'])
