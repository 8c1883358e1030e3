# What the programs of an earlier release and those built here do together, and what that release left behind.
# These tests are of the suite `system` too: real processes. The longest begins first.
released_example = executable('released_example', 'fbcf285/example.cpp', dependencies: client)
foreach release, names : {'fbcf285': ['data', 'kvcli', 'rolling_upgrade', 'security'],
                          '30bae78': ['data', 'kvcli', 'listing', 'rolling_upgrade', 'security'],
                          '35781eff': ['kvcli', 'rolling_upgrade'],
                          '6c04796': ['atomic_upgrade', 'data', 'features', 'fork', 'kvcli', 'listing', 'logins', 'receipts_and_locks', 'rolling_upgrade'],
                          'all': ['clients']}
  foreach name : names
    # These run the release's programs, which may have to be compiled first.
    deep = name in ['atomic_upgrade', 'fork', 'kvcli', 'listing', 'logins', 'receipts_and_locks', 'rolling_upgrade', 'security']
    test('released @0@ @1@'.format(release, name.replace('_', ' ')), python,
      args: files(name + '_test.py'),
      env: {'BUILD': meson.project_build_root(), 'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(),
            'RELEASE': release == 'all' ? '6c04796' : release,
            'RELEASED_EXAMPLE': released_example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
      depends: [kvnode, kvcli, released_example],
      suite: deep ? ['released', 'system', 'deep'] : ['released', 'system'],
      priority: name == 'rolling_upgrade' ? 1 : 0,
      timeout: patience)
  endforeach
endforeach
