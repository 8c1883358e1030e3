test('unit backup', executable('unit_backup', 'restore_test.cpp', dependencies: [sim, test_main]), suite: 'unit')
