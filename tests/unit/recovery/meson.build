test('unit recovery', executable('unit_recovery', 'actor_check_test.cpp', 'boot_id_check_test.cpp', 'recovering_test.cpp',
  dependencies: [protocols, test_main]), suite: 'unit')
