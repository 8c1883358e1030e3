test('unit redis', executable('unit_redis', 'login_test.cpp', 'parser_test.cpp', 'pipeline_test.cpp', 'session_test.cpp',
  dependencies: [gateway_redis, test_main]), suite: 'unit')
test('unit redis dump', executable('unit_redis_dump', 'dump_test.cpp', dependencies: [redis_format, nlohmann_json, test_main]),
  env: {'DUMPS': meson.current_source_dir() / 'dumps.txt'}, suite: 'unit')
