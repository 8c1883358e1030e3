test('unit redis',
  executable('unit_redis', '../lua/environment_test.cpp', '../lua/sandbox_test.cpp', '../redis_programs/program_test.cpp',
    'dump_test.cpp', 'login_test.cpp', 'parser_test.cpp', 'pipeline_test.cpp', 'refusals_test.cpp', 'session_test.cpp',
    dependencies: [gateway_redis, nlohmann_json, threads, test_main]),
  env: {'DUMPS': meson.current_source_dir() / 'dumps.txt'}, suite: ['unit', 'redis'], timeout: 120)
