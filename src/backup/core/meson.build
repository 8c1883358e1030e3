backup_core_planted = files('history_closing.cpp', 'key_restore.cpp', 'partition_clock.cpp')
backup_core_sound = static_library('backup_core_sound',
  'catalog.cpp', 'foreign_dots.cpp', 'large_restore.cpp', 'partition_backup.cpp', 'records.cpp',
  'change_search.cpp', 'retention.cpp', 'row_index.cpp', 'shared_contexts.cpp', 'steps.cpp', 'tar_header.cpp',
  include_directories: [src_include, public_include], build_by_default: false,
  dependencies: [port, fmt])
backup_core_lib = static_library('backup_core', backup_core_planted,
  objects: backup_core_sound.extract_all_objects(recursive: false),
  include_directories: [src_include, public_include],
  dependencies: [port, fmt])
