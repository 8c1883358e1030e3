# Real processes on real sockets and disks. How long they take is the machine's affair: only one that hangs takes half an
# hour.
patience = 1800

fault_driver = executable('fault_driver', 'fault_driver.cpp', dependencies: client)
steady_writer = executable('steady_writer', 'steady_writer.cpp', dependencies: client)
call_costs = executable('call_costs', 'call_costs.cpp', dependencies: client)

system_env = {'BUILD': meson.project_build_root(), 'KVCHAOS': kvchaos.full_path(),
              'COMPARE': meson.project_source_root() / 'tools/compare'}
foreach variable, program : {
  'KVNODE': kvnode, 'KVCLI': kvcli, 'KVBENCH': kvbench, 'KVCHECK': kvcheck, 'PLANTED_KVNODE': kvnode_planted,
  'EXAMPLE': example, 'SESSIONS': sessions, 'LOADER': loader, 'COUNTER': counter,
  'FAULT_DRIVER': fault_driver, 'STEADY_WRITER': steady_writer, 'CALL_COSTS': call_costs,
}
  system_env += {variable: program.full_path()}
endforeach

test('system every client', python, args: files('every_client_test.py'), env: system_env,
  depends: [kvnode, kvcli, example], suite: 'system', timeout: patience)
test('system reference pages', python, args: [files('reference_test.py'), 'Pages'], env: system_env,
  depends: [kvnode, kvcli], suite: 'system', timeout: patience)
test('system feed', python, args: files('feed_test.py'), env: system_env, depends: [kvnode, kvcli], suite: 'system',
  timeout: patience)
test('system dashboard', python, args: files('dashboard_test.py'), suite: 'system')

# The others are deep. Those with a priority above 0 are long: they take turns in CI, and otherwise begin early so that none
# runs alone at the end.
deep_system_test = {
  'env': system_env, 'suite': ['system', 'deep'], 'timeout': patience,
  'depends': [kvnode, kvcli, kvbench, kvcheck, kvnode_planted, otherbench, starling_lib, pages, example, sessions, loader,
              counter, fault_driver, steady_writer, call_costs],
}
long_system_test = deep_system_test + {'suite': ['system', 'deep', 'long']}
prerelease_test = deep_system_test + {'suite': ['released', 'prerelease']}
foreach priority, subjects : {
  '2': ['package', 'chart_rollout', 'chaos', 'chaos_checked', 'library'],
  '1': ['access', 'applications', 'certificates', 'change_commands', 'chaos_sites', 'cli', 'client_faults', 'compare',
        'compose', 'data_model', 'expiry', 'failover_examples', 'healing', 'installed', 'large_values', 'link_network',
        'listing', 'lost_state', 'node_count', 'page', 'page_data', 'page_edit', 'peer_security', 'python_interruption',
        'python_security', 'ring_change', 'security', 'sites_guide', 'three_nodes', 'typescript_tools'],
  '0': ['addresses', 'ageing', 'alerts', 'atomic_items',
        'backup', 'backup_data_model', 'backup_encryption', 'backup_increments', 'backup_items',
        'backup_offsite', 'backup_quorum', 'backup_repair', 'backup_rotation', 'backup_stream',
        'bounded_memory', 'client_library', 'completion', 'compression', 'credentials',
        'data_commands', 'develop_guides', 'erasure', 'export', 'file_access', 'gunicorn', 'http', 'http_data_model', 'http_v2',
        'idempotency', 'import_files', 'install_guide', 'item_commands', 'item_watch', 'kvcheck', 'large_http', 'link_backup',
        'link_commands', 'local_cluster', 'log_engine', 'manual', 'metrics', 'migrating', 'moving', 'node_leaves', 'one_node',
        'openapi', 'operator', 'optimise', 'other_kind', 'phpredis', 'placement', 'ports', 'proxy', 'python',
        'python_collections', 'python_cost', 'python_watch', 'recipes', 'reconcile', 'redis', 'redis_differential', 'redis_import',
        'redis_types', 'reload', 'renumbering', 'secrets', 'service_manager', 'strangers', 'switchover', 'terminal', 'traffic', 'tutorial',
        'users', 'watch', 'watch_and_lock', 'zone_clients'],
}
  foreach name : subjects
    test('system ' + name.replace('_', ' '), python, args: files(name + '_test.py'), priority: priority.to_int(),
      kwargs: priority == '0' ? deep_system_test : long_system_test)
  endforeach
endforeach

test('system typescript', python, args: files('typescript_test.py'),
  kwargs: deep_system_test + {'suite': ['system', 'deep', 'typescript'], 'depends': [kvnode, kvcli]})
# Alone, because a node that waits for the processor takes fewer commands of a pipeline at once.
test('system budget', python, args: files('budget_test.py'), is_parallel: false, kwargs: deep_system_test + {'depends': kvnode})
test('system openapi client', python, args: files('openapi_client_test.py'), kwargs: deep_system_test + {'depends': kvnode})
test('system link load', python, args: files('link_load_test.py'), kwargs: prerelease_test)
test('system help examples', python, args: [files('reference_test.py'), 'Examples'], kwargs: deep_system_test)

# Sloppy writes have a fallback node only among four. The upgrade is in tests/released. Each of the two runs four clusters
# at a time, so their priorities keep them apart.
crossings = [files('crossings_test.py'), '--without', 'upgrade']
test('system crossings of four nodes', python, args: [crossings, '--nodes', '4'], priority: 2, kwargs: long_system_test)
test('system crossings', python, args: crossings, priority: 1, kwargs: long_system_test)
test('system crossings with a link', python, args: [crossings, '--linked'], kwargs: prerelease_test)

# It measures latencies, so it has the machine for itself.
test('system hostile clients', python, args: files('hostile_clients_test.py'), is_parallel: false,
  kwargs: deep_system_test + {'suite': ['system', 'measuring', 'deep'], 'depends': [kvnode, kvcli]})

# These use clang's build with the sanitizers, and make it if it is missing.
sanitized_test = {'env': {'PREPARE': 'tests/system/sanitized --build'}, 'suite': ['sanitizers', 'deep', 'required'],
                  'timeout': 3600}
foreach module : ['wire', 'gateway', 'storage', 'redis']
  test('unit @0@ with sanitizers'.format(module), find_program('sanitized'), args: module, kwargs: sanitized_test)
endforeach
test('same trace with both compilers', find_program('same_trace'), depends: kvsim, kwargs: sanitized_test)
test('linked sites with sanitizers', find_program('same_trace'), args: '--sites', depends: kvsim, kwargs: sanitized_test)
test('fuzzers on new inputs', find_program('../../tools/fuzz'), args: ['--unoptimised', '--time', '3'], is_parallel: false,
  kwargs: sanitized_test)

test('system chart', python, args: files('chart_test.py'), priority: 3,
  kwargs: long_system_test + {'env': system_env + {'PREPARE': 'RELEASE=795c022 tests/released/programs.py'}})
