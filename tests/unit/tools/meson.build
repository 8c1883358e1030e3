tool_sources = []
foreach source : [
  'common/plain_help.cpp',
  'common/load/histogram.cpp', 'common/load/keys.cpp', 'common/load/mix.cpp', 'common/load/ranges.cpp',
  'common/load/rate_timer.cpp',
  'kvbench/ledger.cpp', 'kvbench/values.cpp',
  'kvcli/data/pair_reader.cpp',
  'kvcli/output/member_words.cpp',
  'kvcli/parsing/as_typed.cpp', 'kvcli/parsing/position.cpp', 'kvcli/parsing/repeated_flags.cpp',
  'kvcli/parsing/suggestions.cpp',
  'kvcli/security/grant_words.cpp', 'kvcli/security/security_status.cpp',
  'kvcli/shell/shell_words.cpp',
  'kvsim/smallest.cpp',
  'otherbench/etcd.cpp', 'otherbench/keys.cpp', 'otherbench/redis.cpp',
]
  tool_sources += meson.project_source_root() / 'tools' / source
endforeach
test('unit tools',
  executable('unit_tools', 'as_typed_test.cpp', 'bench_test.cpp', 'export_lines_test.cpp', 'meant_test.cpp',
    'member_words_test.cpp', 'name_set_test.cpp', 'otherbench_test.cpp', 'saved_lines_test.cpp', 'saved_text_test.cpp',
    'repeated_flags_test.cpp', 'shell_words_test.cpp', 'smallest_test.cpp', 'users_test.cpp',
    tool_sources,
    dependencies: [tools_include, backup, cli11, fmt, nlohmann_json, test_main, rapidcheck]),
  suite: ['unit', 'tools', 'os'], timeout: 120)
test('unit chaos', python,
  args: files('chaos_test.py'),
  env: {'PYTHONPATH': '@0@/tools/python:@0@/src/python'.format(meson.project_source_root()), 'KVNODE': kvnode.full_path(),
        'KVBENCH': kvbench.full_path()},
  depends: [kvnode, kvbench],
  suite: ['unit', 'tools'])
test('unit test runner', python, args: files('runner_test.py'), suite: ['unit', 'tools'], timeout: 300)
