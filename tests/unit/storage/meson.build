test('unit storage',
  executable('unit_storage', 'digest_cache_test.cpp', 'item_changes_test.cpp', 'join_laws_test.cpp', 'log_entry_test.cpp', 'log_index_test.cpp', 'merkle_tree_test.cpp', 'page_cache_test.cpp', 'page_file_test.cpp', 'replaced_writes_test.cpp', 'salvage_file_test.cpp', 'segment_copy_test.cpp', 'seal_test.cpp', 'seen_snapshot_test.cpp', 'sqlite_limits_test.cpp', 'sqlite_open_test.cpp', 'unreceived_writes_test.cpp',
    dependencies: [storage, sqlite, rapidcheck, test_main]),
  suite: ['unit', 'storage'], timeout: 120)
