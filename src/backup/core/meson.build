# Links nothing, because the simulator has its own build of the modules below.
backup_core_lib = static_library('backup_core',
  'catalog.cpp', 'key_restore.cpp', 'large_restore.cpp', 'partition_backup.cpp', 'records.cpp', 'steps.cpp',
  include_directories: [src_include, public_include],
  dependencies: [port.partial_dependency(includes: true), fmt, roaring, sodium, xxhash, common])
