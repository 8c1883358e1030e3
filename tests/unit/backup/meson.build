test('unit backup',
  executable('unit_backup', 'foreign_dots_test.cpp', 'restore_test.cpp', dependencies: [sim, test_main]), suite: 'unit')
