test('unit lua', executable('unit_lua', 'environment_test.cpp', 'sandbox_test.cpp',
  dependencies: [redis_lua, threads, test_main]), suite: 'unit')
