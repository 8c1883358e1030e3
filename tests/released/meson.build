# What the programs of an earlier release and those built here do together, and what that release left behind.
released_example = executable('released_example', 'fbcf285/example.cpp', dependencies: client)

# `files` open what the release has recorded, in the first tier. `live` run its programs: in the deep tier for the first
# and the latest release, and for the others only in `tools/test released`. One rolling upgrade is required.
releases = {
  'fbcf285': {'files': ['data'], 'live': ['rolling_upgrade', 'kvcli', 'security']},
  '30bae78': {'files': ['data'], 'live': ['rolling_upgrade', 'kvcli', 'listing', 'security']},
  '35781eff': {'files': ['data'], 'live': ['rolling_upgrade', 'kvcli']},
  '6c04796': {'files': ['data', 'features'],
              'live': ['rolling_upgrade', 'crossings', 'crossings_of_four_nodes', 'atomic_upgrade', 'fork', 'kvcli', 'listing',
                       'logins', 'receipts_and_locks']},
  '795c022': {'files': ['collections', 'data', 'features'],
              'live': ['rolling_upgrade', 'crossings', 'crossings_of_four_nodes', 'fork', 'items', 'kvcli', 'listing', 'logins']},
  '4ca82b0': {'files': ['collections', 'data', 'features', 'sites'],
              'live': ['rolling_upgrade', 'crossings', 'crossings_of_four_nodes', 'fork', 'kvcli', 'links', 'listing', 'logins',
                       'ageing', 'erasure']},
}
latest = '4ca82b0'
crossings = {'crossings': ['upgrade'], 'crossings_of_four_nodes': ['upgrade', '--nodes', '4']}

foreach release, tests : releases
  foreach name : tests['files'] + tests['live']
    settings = {'RELEASE': release}
    suites = ['released', 'system']
    if name in tests['live']
      settings += {'PREPARE': 'RELEASE=@0@ tests/released/programs.py'.format(release)}
      in_ci = release == latest and name == 'rolling_upgrade' ? 'required' : 'long'
      suites = release in ['fbcf285', latest] ? suites + ['deep', in_ci] : ['released', 'prerelease']
    endif
    test('released @0@ @1@'.format(release, name.replace('_', ' ')), python,
      args: name in crossings ? [files('../system/crossings_test.py'), crossings[name]] : files(name + '_test.py'),
      env: system_env + settings, depends: [kvnode, kvcli], suite: suites,
      priority: name in tests['live'] ? 3 : 1, timeout: patience)
  endforeach
endforeach

own_test = deep_system_test + {'env': system_env + {'RELEASE': latest}, 'timeout': 2 * patience}
test('released @0@ own tests that have changed'.format(latest), python, args: [files('own_tests.py'), '--changed'],
  priority: 3, kwargs: own_test + {'suite': ['released', 'deep', 'required']})
foreach part : range(1, 11)
  test('released @0@ own tests @1@'.format(latest, part), python, args: [files('own_tests.py'), '--part', '@0@/10'.format(part)],
    priority: 2, kwargs: own_test + {'suite': ['released', 'deep', 'long']})
endforeach

test('released clients', python, args: files('clients_test.py'),
  env: system_env + {'RELEASED_EXAMPLE': released_example.full_path()}, depends: [kvnode, kvcli, released_example],
  suite: ['released', 'system'], timeout: patience)
