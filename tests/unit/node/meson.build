test('unit node', executable('unit_node',
  'chunk_pacer_test.cpp', 'disk_watch_test.cpp', 'events_test.cpp', 'fork_test.cpp', 'lone_cluster_test.cpp', 'node_names_test.cpp', 'node_test.cpp', 'quorum_watch_test.cpp', 'reaches_test.cpp',
  'request_failures_test.cpp', 'records_test.cpp', 'repair_words_test.cpp', 'status_test.cpp',
  dependencies: [node, test_main]), suite: ['unit', 'node'])
