# The suites of faults run on each engine that has files. What a damaged file of SQLite gives up is told by one of them.
faults = static_library('faults', 'erasure_test.cpp',
  'flipped_bits_test.cpp', 'full_disk_test.cpp', 'io_error_test.cpp', 'machine.cpp', 'power_loss_test.cpp',
  'script.cpp', 'survivor.cpp', dependencies: [storage, sim_vfs, fmt, optimised_test_main])
test('contract faults',
  executable('contract_faults', 'salvage_test.cpp', 'sqlite_under_test.cpp', 'wal_damage_test.cpp',
    link_whole: faults, dependencies: [storage, sim_vfs, fmt, optimised_test_main]),
  suite: ['contract', 'storage'], timeout: 900)
test('contract faults of the log',
  executable('contract_faults_log', 'cold_reads_test.cpp', 'log_space_test.cpp', 'log_test.cpp', 'log_under_test.cpp',
    link_whole: faults, dependencies: [storage, sim_vfs, fmt, optimised_test_main]),
  suite: ['contract', 'storage'], timeout: 900)
test('contract storage',
  executable('contract_storage', 'conversion_test.cpp', 'boot_test.cpp', 'engine_test.cpp', 'expiry_test.cpp', 'hints_test.cpp', 'pages_test.cpp', 'partitions_test.cpp', 'pending_test.cpp', 'reaping_test.cpp', 'removed_files_test.cpp', 'renaming_test.cpp', 'reserve_test.cpp',
    'links_test.cpp', 'shard_test.cpp', 'stripping_test.cpp', 'trees_test.cpp',
    dependencies: [storage_conversion, sim_vfs, fmt, rapidcheck, test_main]),
  suite: ['contract', 'storage'], timeout: 900)  # it waits for a real disk
test('contract links model',
  executable('contract_links_model', 'change_tracker_test.cpp', 'links_model_test.cpp',
    dependencies: [protocols, storage, fmt, optimised_test_main]),
  suite: ['contract', 'storage'], timeout: 900)
test('contract buckets',
  executable('contract_buckets', 'buckets_test.cpp', 'name_index_test.cpp', dependencies: [storage, protocols, gateway, fmt, test_main]),
  suite: ['contract', 'storage'], timeout: 900)
