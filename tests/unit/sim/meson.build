test('unit sim', executable('unit_sim', 'exemptions_test.cpp', 'fault_spec_test.cpp', 'linearizability_test.cpp',
  'availability_test.cpp', 'checker_test.cpp', 'clock_test.cpp', 'directory_test.cpp', 'disk_test.cpp', 'ending_test.cpp', 'faults_test.cpp',
  'file_system_test.cpp', 'ledger_test.cpp', 'moves_test.cpp', 'network_test.cpp', 'setting_test.cpp', 'world_test.cpp',
  cpp_args: '-DSTARLING_GUARANTEES="@0@"'.format(meson.project_source_root() / 'docs/reference/guarantees.md'),
  dependencies: [sim, test_main]), suite: ['unit', 'sim'], timeout: 300)
