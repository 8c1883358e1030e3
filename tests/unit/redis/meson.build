test('unit redis', executable('unit_redis', 'login_test.cpp', 'parser_test.cpp', 'session_test.cpp',
  dependencies: [gateway_redis, test_main]), suite: 'unit')
