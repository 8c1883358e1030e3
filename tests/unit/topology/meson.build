test('unit topology stages', executable('unit_topology_stages', 'stages_model.cpp', 'stages_model_test.cpp',
  dependencies: [ring, fmt, optimised_test_main]), suite: ['unit', 'topology'], timeout: 1200)

unit_topology = executable('unit_topology', '../../papers/paxos_made_simple_test.cpp', 'conductor_test.cpp',
  'founding_crash_test.cpp', 'founding_test.cpp', 'joining_test.cpp', 'new_lineage_test.cpp', 'register_crash_test.cpp', 'register_test.cpp',
  'revoked_tokens_test.cpp', 'ring_book_test.cpp', 'slices_test.cpp',
  dependencies: [protocols, test_main])
test('unit topology', unit_topology, args: '--source-file-exclude=*/../papers/*', suite: ['unit', 'topology'], timeout: 300)
