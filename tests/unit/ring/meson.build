test('unit ring',
  executable('unit_ring',
    'change_test.cpp', 'homes_test.cpp', 'item_test.cpp', 'key_test.cpp', 'lineage_test.cpp', 'next_assignment_test.cpp', 'plan_test.cpp', 'policy_test.cpp', 'ring_test.cpp', 'sites_test.cpp', 'skew_test.cpp', 'stand_ins_test.cpp',
    dependencies: [ring, rapidcheck, test_main]),
  suite: ['unit', 'ring', 'format'])
