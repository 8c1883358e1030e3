storage_sources = files(
  'commands.cpp', 'digest_cache.cpp', 'disk_space.cpp', 'kept_state.cpp', 'kept_trees.cpp', 'recent_changes.cpp',
  'log/compactor.cpp', 'log/disk_files.cpp', 'log/entry.cpp', 'log/file_names.cpp', 'log/frame.cpp', 'log/index.cpp', 'log/log.cpp',
  'log/log_engine.cpp', 'log/recovery.cpp', 'log/free_space.cpp', 'log/salvage_log.cpp', 'log/saved_index.cpp', 'log/segment_cache.cpp', 'log/segment_copy.cpp', 'reserve.cpp', 'log/store.cpp', 'log/vote_copy.cpp', 'memory/memory_engine.cpp', 'partition_index.cpp', 'pending_changes.cpp', 'renaming.cpp', 'replaced_writes.cpp', 'row.cpp', 'row_page.cpp', 'salvage.cpp', 'seal.cpp',
  'bucket_index.cpp', 'changes/item_changes.cpp', 'item_scan.cpp', 'shard_collections.cpp', 'seen_snapshot.cpp', 'spilled_retries.cpp', 'outline.cpp', 'command_order.cpp', 'row_summary.cpp', 'log/background_reads.cpp', 'log/entry_pieces.cpp',
  'changes/change_cache.cpp', 'change_search.cpp', 'changes/reaped_dots.cpp', 'changes/change_tracker.cpp', 'shard_changes.cpp',
  'log/row_labels.cpp', 'log/store_scan.cpp', 'sqlite/bucket_table.cpp',
  'collection_sizes.cpp', 'log/name_index.cpp', 'log/store_items.cpp', 'simple_item.cpp', 'sqlite/item_table.cpp',
  'log/damage.cpp', 'log/files.cpp', 'log/log_reads.cpp', 'log/manifest.cpp', 'log/staged_log.cpp',
  'shard_full_disk.cpp', 'shard_hints.cpp', 'shard_pages.cpp', 'shard_partitions.cpp', 'shard_reads.cpp',
  'shard_recovery.cpp', 'shard_trees.cpp', 'sibling_limits.cpp', 'sqlite/check_mark.cpp', 'sqlite/checkpointer.cpp',
  'sqlite/configure.cpp', 'sqlite/database.cpp', 'sqlite/file_layer.cpp', 'sqlite/file_lock.cpp',
  'sqlite/commit_counter.cpp', 'sqlite/hint_table.cpp', 'sqlite/log_file.cpp', 'sqlite/wal.cpp', 'sqlite/wal_frames.cpp', 'sqlite/page_cache.cpp',
  'sqlite/page_file.cpp', 'sqlite/reserve_file.cpp', 'sqlite/free_space.cpp', 'sqlite/row_table.cpp', 'sqlite/salvage_file.cpp',
  'sqlite/sqlite_engine.cpp', 'sqlite/state_table.cpp', 'unreceived_writes.cpp', 'unstripped_rows.cpp',
  'sqlite/zeroed_mark.cpp', 'sqlite/rewrite_file.cpp', 'baseline_records.cpp', 'shard_baselines.cpp', 'shard_stripping.cpp', 'unsynced_puts.cpp', 'verification.cpp')
storage_planted = files('boot.cpp', 'log/row_contexts.cpp', 'merkle_tree.cpp', 'log/eraser.cpp', 'shard.cpp', 'shard_erasure.cpp',
  'shard_expiry.cpp', 'shard_links.cpp', 'shard_reaping.cpp', 'shard_writes.cpp')
storage_sound = static_library('storage_sound', storage_sources, build_by_default: false,
  include_directories: src_include, dependencies: [causal, ring, sqlite, fmt])
storage_lib = static_library('storage', storage_planted, objects: storage_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [causal, ring, sqlite, fmt])
storage = declare_dependency(link_with: storage_lib, include_directories: src_include, dependencies: [causal, ring, sqlite])
storage_conversion_lib = static_library('storage_conversion', 'conversion/copy_engine.cpp',
  include_directories: src_include, dependencies: [storage, fmt])
storage_conversion = declare_dependency(link_with: storage_conversion_lib, dependencies: storage)
