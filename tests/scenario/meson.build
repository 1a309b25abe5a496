# Golden stories and random runs of the simulator (sim/README.md).
if is_variable('pvmsim')
  stories = run_command(names_in, meson.current_source_dir(), '.txt', check: true)
  foreach story : stories.stdout().split()
    test('story_' + story, pvmsim, args: ['scenario', files(story + '.txt')], suite: 'sim',
         protocol: 'tap', timeout: 60)
  endforeach
  # Each mix and each workload has its own line in the report. Its seeds end at the first number in
  # `make check`, at the second in `make check-all`, and at the third in `make night`.
  mixes = {'calm': [3, 40, 120], 'wire': [3, 40, 120], 'crashes': [3, 50, 170],
           'splits': [3, 50, 170], 'outages': [3, 30, 170], 'walls': [3, 50, 170]}
  workloads = {'detached': [300, 5000, 10000], 'barriers': [35, 500, 3200],
               'tokens': [20, 300, 1040], 'teams': [40, 400, 1000], 'plans': [300, 6000, 22000]}
  foreach name, ends : mixes + workloads
    done = 0
    foreach step : [[0, '', []], [1, 'more_', ['all']], [2, 'most_', ['night']]]
      seeds = [(done + 1).to_string(), (ends[step[0]] - done).to_string()]
      test(step[1] + 'seeds_' + name, pvmsim, suite: ['sim'] + step[2], protocol: 'tap',
           args: name in mixes ? ['seeds', seeds, '--scenario', name] : [name, seeds], timeout: 900)
      done = ends[step[0]]
    endforeach
  endforeach
  test('seeds_repeat', pvmsim, args: ['seeds', '1001', '2', '--twice'], suite: 'sim',
       protocol: 'tap', timeout: 60)
  test('more_seeds_repeat', pvmsim, args: ['seeds', '1003', '2', '--twice'],
       suite: ['sim', 'all'], protocol: 'tap', timeout: 60)
  test('most_seeds_repeat', pvmsim, args: ['seeds', '1005', '6', '--twice'],
       suite: ['sim', 'night'], protocol: 'tap')
  # A giver exits while its leave is queued (two), a root of two groups meets one loss (two),
  # and a forwarder skips a host at the very end.
  foreach seed : ['13860', '20150', '18014', '95808', '83478']
    test('seed_' + seed, pvmsim, args: ['seeds', seed, '1'], suite: 'sim', protocol: 'tap')
  endforeach
  # A call that has lost its only path wins against the peer's (two), two hosts that have moved,
  # a starter that halts, a login that stalls, one long after a failed one, and a snapshot that
  # brings a new key without removing a host.
  foreach seed : ['1283', '10842', '2894', '9148', '13314', '2629', '7519']
    test('seed_walls_' + seed, pvmsim, args: ['seeds', seed, '1', '--scenario', 'walls'],
         suite: 'sim', protocol: 'tap')
  endforeach
  # The notice of a killed task overtakes a fragment of its first multicast.
  test('seed_outages_20', pvmsim, args: ['seeds', '20', '1', '--scenario', 'outages'],
       suite: 'sim', protocol: 'tap')
  test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'sim',
       env: test_env, timeout: 1800, depends: pvmsim)
endif
