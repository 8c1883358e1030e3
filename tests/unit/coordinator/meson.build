test('unit coordinator', executable('unit_coordinator',
  'backup_test.cpp', 'buckets_test.cpp', 'delete_test.cpp', 'forward_test.cpp', 'get_test.cpp', 'hint_test.cpp', 'limits_test.cpp', 'pacing_test.cpp', 'position_test.cpp', 'put_outcomes_test.cpp', 'put_test.cpp', 'quorum_test.cpp', 'read_property_test.cpp', 'read_repair_test.cpp', 'ring_change_test.cpp', 'scan_page_test.cpp', 'scan_test.cpp', 'sloppy_test.cpp', 'trace_test.cpp', 'unsynced_put_test.cpp', 'zone_test.cpp',
  dependencies: [protocols, causal, rapidcheck, test_main]), suite: ['unit', 'coordinator'], timeout: 300)
