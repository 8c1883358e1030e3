test('unit base and os',
  executable('unit_base', '../os/look_ups_test.cpp', '../../support/names.cpp',
    'address_kind_test.cpp', 'address_test.cpp', 'backoff_test.cpp', 'base64_test.cpp', 'crc32_test.cpp', 'duration_text_test.cpp',
    'hash_test.cpp', 'host_port_test.cpp', 'id_table_test.cpp',
    'planted_test.cpp', 'printable_test.cpp', 'random_test.cpp', 'release_test.cpp', 'slice_test.cpp', 'slot_table_test.cpp',
    'utf8_test.cpp', 'words_test.cpp',
    dependencies: [base, os, test_main, rapidcheck]),
  suite: ['unit', 'base', 'os'])
