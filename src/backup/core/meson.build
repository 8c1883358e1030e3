backup_core_lib = static_library('backup_core',
  'catalog.cpp', 'foreign_dots.cpp', 'key_restore.cpp', 'large_restore.cpp', 'partition_backup.cpp', 'records.cpp',
  'change_search.cpp', 'row_index.cpp', 'shared_contexts.cpp', 'steps.cpp',
  include_directories: [src_include, public_include],
  dependencies: [port, fmt])
