test('unit topology', executable('unit_topology', 'conductor_test.cpp',
  'founding_crash_test.cpp', 'founding_test.cpp', 'joining_test.cpp', 'new_lineage_test.cpp', 'register_crash_test.cpp', 'register_test.cpp',
  'ring_book_test.cpp',
  dependencies: [protocols, test_main]), suite: 'unit', timeout: 300)
test('unit topology planted', executable('unit_topology_planted', 'register_planted_test.cpp',
  dependencies: [sim, test_main]), suite: 'unit', timeout: 300)
test('unit topology stages', executable('unit_topology_stages', 'stages_model.cpp', 'stages_model_test.cpp',
  dependencies: [ring, fmt, optimised_test_main]), suite: 'unit', timeout: 300)
