test('unit sim', executable('unit_sim',
  'availability_test.cpp', 'checker_test.cpp', 'clock_test.cpp', 'directory_test.cpp', 'disk_test.cpp', 'ending_test.cpp', 'faults_test.cpp',
  'file_system_test.cpp', 'ledger_test.cpp', 'moves_test.cpp', 'network_test.cpp', 'setting_test.cpp', 'world_test.cpp',
  dependencies: [sim, test_main]), suite: 'unit')

test('unit exemptions', executable('unit_exemptions', 'exemptions_test.cpp',
  cpp_args: '-DSTARLING_GUARANTEES="@0@"'.format(meson.project_source_root() / 'docs/guarantees.md'),
  dependencies: [sim_check, causal, fmt, test_main]), suite: 'unit')

test('unit linearizability', executable('unit_linearizability', 'linearizability_test.cpp',
  dependencies: [sim_check, causal, fmt, test_main]), suite: 'unit', timeout: 300)
