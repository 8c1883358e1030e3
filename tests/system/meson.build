# Real processes on real sockets and disks. How long they take is the machine's affair: only one that hangs takes half an
# hour. So several run at a time, but for the one that measures latencies: it has the machine for itself, at the end, and
# is of the suite `measuring` too.
patience = 1800
# Debian's own Python first: that is the one which has python3-msgpack.
python = find_program('/usr/bin/python3', 'python3')
foreach name : ['moving', 'one_node', 'addresses', 'operator', 'reload', 'three_nodes', 'healing', 'hostile_clients',
                 'strangers', 'service_manager', 'http', 'large_http', 'proxy', 'bounded_memory',
                 'http_data_model', 'metrics', 'ports']
  measuring = name == 'hostile_clients'
  test('system ' + name.replace('_', ' '), python,
    args: files(name + '_test.py'),
    env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli],
    suite: measuring ? ['system', 'measuring', 'deep'] : ['system'],
    is_parallel: not measuring,
    priority: measuring ? -1 : 0,
    timeout: patience)
endforeach

foreach name : ['data_model', 'other_kind', 'placement', 'python', 'python_interruption', 'python_security', 'python_watch',
                 'certificates', 'gunicorn', 'local_cluster', 'python_collections']
  test('system ' + name.replace('_', ' '), python,
    args: files(name + '_test.py'),
    env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli],
    suite: 'system',
    timeout: patience)
endforeach

fault_driver = executable('fault_driver', 'fault_driver.cpp', dependencies: client)
test('system client faults', python,
  args: files('client_faults_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'FAULT_DRIVER': fault_driver.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, fault_driver],
  suite: 'system',
  priority: 1,
  timeout: patience)

# What takes more than a minute begins early, so that none of it runs alone at the end.
test('system cli', python,
  args: files('cli_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(),
        'EXAMPLE': example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli, kvbench, example],
  suite: 'system',
  priority: 1,
  timeout: patience)

foreach name : ['backup', 'completion', 'credentials', 'expiry', 'export', 'install_guide', 'large_values', 'log_engine', 'manual', 'page',
                 'access', 'backup_encryption', 'backup_items', 'file_access', 'redis_import', 'redis_types',
                 'backup_data_model', 'backup_quorum', 'backup_repair', 'lost_state', 'watch', 'openapi', 'recipes',
                 'peer_security', 'redis', 'redis_differential', 'security', 'terminal', 'traffic', 'users']
  browser = name == 'page'
  test('system ' + name.replace('_', ' '), python,
    args: files(name + '_test.py'),
    env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli, kvbench],
    suite: browser ? ['system', 'deep'] : ['system'],
    priority: name == 'large_values' ? 1 : 0,
    timeout: patience)
endforeach

# The upgrade may have to compile the release first. Sloppy writes have a fallback node only among four.
foreach name, words : {'': ['--without', 'upgrade'], ' with an upgrade': ['upgrade'], ' of four nodes': ['--nodes', '4']}
  test('system crossings' + name, python,
    args: [files('crossings_test.py'), words],
    env: {'BUILD': meson.project_build_root(), 'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(),
          'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli],
    suite: name == '' ? ['system'] : ['system', 'deep'],
    priority: 1,
    timeout: patience)
endforeach

foreach name : ['chart', 'compose', 'migrating', 'renumbering']
  test('system ' + name, python,
    args: files(name + '_test.py'),
    env: {'BUILD': meson.project_build_root(), 'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(),
          'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli],
    suite: name == 'renumbering' ? ['system'] : ['system', 'deep'],
    priority: name == 'chart' ? 1 : 0,
    timeout: patience)
endforeach

test('system change commands', python,
  args: files('change_commands_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: kvcli,
  suite: 'system',
  timeout: patience)

steady_writer = executable('steady_writer', 'steady_writer.cpp', dependencies: client)
call_costs = executable('call_costs', 'call_costs.cpp', dependencies: client)
test('system client library', python,
  args: files('client_library_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'STEADY_WRITER': steady_writer.full_path(), 'CALL_COSTS': call_costs.full_path(),
        'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, steady_writer, call_costs],
  suite: 'system',
  timeout: patience)

test('system applications', python,
  args: files('applications_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'SESSIONS': sessions.full_path(), 'LOADER': loader.full_path(),
        'COUNTER': counter.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, sessions, loader, counter],
  suite: 'system',
  timeout: patience)

test('system ring change', python,
  args: files('ring_change_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'STEADY_WRITER': steady_writer.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, steady_writer],
  suite: 'system',
  priority: 1,
  timeout: patience)

test('system zone clients', python,
  args: files('zone_clients_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVBENCH': kvbench.full_path(), 'KVCLI': kvcli.full_path(),
        'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvbench, kvcli],
  suite: 'system',
  timeout: patience)

test('system chaos', python,
  args: files('chaos_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVBENCH': kvbench.full_path(), 'KVCHAOS': meson.project_source_root() / 'tools/kvchaos',
        'KVCLI': kvcli.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvbench, kvcli],
  suite: ['system', 'deep'],
  priority: 1,
  timeout: patience)

test('system data commands', python,
  args: files('data_commands_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(),
        'EXAMPLE': example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli, kvbench],
  suite: 'system',
  timeout: patience)

test('system item commands', python,
  args: files('item_commands_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(),
        'EXAMPLE': example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli],
  suite: 'system',
  timeout: patience)

test('system watch and lock', python,
  args: files('watch_and_lock_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(),
        'EXAMPLE': example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli],
  suite: 'system',
  timeout: patience)

foreach name : ['compression', 'listing']
  test('system ' + name, python,
    args: files(name + '_test.py'),
    env: {'KVNODE': kvnode.full_path(), 'KVCLI': kvcli.full_path(), 'KVBENCH': kvbench.full_path(),
          'EXAMPLE': example.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
    depends: [kvnode, kvcli, kvbench],
    suite: 'system',
    timeout: patience)
endforeach

test('system chaos checked', python,
  args: files('chaos_checked_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVNODE_PLANTED': kvnode_planted.full_path(), 'KVCLI': kvcli.full_path(),
        'KVBENCH': kvbench.full_path(), 'KVCHECK': kvcheck.full_path(), 'KVCHAOS': kvchaos.full_path(),
        'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvnode_planted, kvcli, kvcheck],
  suite: ['system', 'deep'],
  priority: 1,
  timeout: patience)

test('system compare', python,
  args: files('compare_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'KVBENCH': kvbench.full_path(), 'COMPARE': meson.project_source_root() / 'tools/compare',
        'KVCLI': kvcli.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvbench, kvcli],
  suite: ['system', 'deep'],
  timeout: patience)

test('system installed', python,
  args: files('installed_test.py'),
  env: {'BUILD': meson.project_build_root(), 'KVNODE': kvnode.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli, kvbench, kvcheck, starling_lib, pages],
  suite: 'system',
  timeout: patience)

test('system library for others', python,
  args: files('library_test.py'),
  env: {'KVNODE': kvnode.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: kvnode,
  suite: ['system', 'deep'],
  priority: 1,
  timeout: patience)

# In an empty Debian, which is made once; skipped where that cannot be. It takes the longest, so it begins first.
test('system package', python,
  args: files('package_test.py'),
  env: {'BUILD': meson.project_build_root(), 'PYTHONDONTWRITEBYTECODE': '1'},
  depends: [kvnode, kvcli, kvbench, kvcheck, starling_lib, pages],
  suite: ['system', 'deep'],
  priority: 2,
  timeout: patience)

# Both use clang's build with the sanitizers, and make it if it is missing.
test('same trace with both compilers', find_program('same_trace'),
  suite: ['sanitizers', 'deep'], is_parallel: false, timeout: 3600)
test('fuzzers on new inputs', find_program('../../tools/fuzz'), args: ['--unoptimised', '--time', '3'],
  suite: ['sanitizers', 'deep'], is_parallel: false, timeout: 3600)

test('kvcheck', find_program('kvcheck_test.py'), env: {'KVCHECK': kvcheck.full_path()}, depends: kvcheck, suite: 'system')
