backup_lib = static_library('backup',
  'backup.cpp', 'chain.cpp', 'extra_keys.cpp', 'backup_reader.cpp', 'environment.cpp', 'export.cpp', 'export_lines.cpp', 'file.cpp', 'import.cpp', 'import_input.cpp',
  'key_import.cpp', 'metadata.cpp', 'partition_file.cpp', 'private_file.cpp', 'restore.cpp', 'restore_users.cpp',
  'atomic_restore.cpp', 'find_origin.cpp', 'quorums.cpp', 'restore_buckets.cpp', 'saved_atomic.cpp', 'saved_users.cpp',
  'block_file.cpp', 'blocks.cpp', 'export_file.cpp', 'keys.cpp', 'redis_connection.cpp', 'redis_import.cpp', 'redis_url.cpp', 'back_up_keys.cpp',
  'close_history.cpp', 'collections.cpp', 'name_set.cpp', 'version_lead.cpp', 'rotation.cpp',
  'archive.cpp', 'archive_reader.cpp', 'archive_restore.cpp', 'archive_writer.cpp', 'chunk_feed.cpp', 'item_checks.cpp',
  'key_writer.cpp', 'pieces.cpp',
  implicit_include_directories: false, dependencies: [client, redis_format, line_reader, fmt, nlohmann_json])
backup = declare_dependency(link_with: [backup_lib, backup_core_lib], dependencies: [client, redis_format, line_reader])
