unit_node = executable('unit_node',
  'events_test.cpp', 'fork_test.cpp', 'lone_cluster_test.cpp', 'node_test.cpp', 'records_test.cpp',
  '../health/disk_watch_test.cpp', '../health/quorum_watch_test.cpp', '../health/reaches_test.cpp',
  '../health/repair_words_test.cpp', '../health/request_failures_test.cpp', '../health/status_test.cpp',
  '../erasure/schedule_test.cpp', '../sites/quorums_test.cpp', '../sites/site_read_test.cpp', '../sites/pull_test.cpp',
  dependencies: [node, test_main])
test('unit node and health', unit_node, suite: ['unit', 'node', 'health', 'erasure', 'sites'])
