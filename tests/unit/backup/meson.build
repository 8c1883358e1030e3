test('unit backup',
  executable('unit_backup', 'change_search_test.cpp', 'foreign_dots_test.cpp', 'restore_test.cpp', 'retention_test.cpp',
    'shared_contexts_test.cpp', 'tar_header_test.cpp',
    dependencies: [sim, test_main]), suite: ['unit', 'backup'])
