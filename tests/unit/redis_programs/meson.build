test('unit redis programs', executable('unit_redis_programs', 'program_test.cpp',
  dependencies: [redis, test_main]), suite: 'unit')
