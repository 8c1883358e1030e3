node_report = files('report/agreement.cpp', 'report/change_reply.cpp', 'report/change_status.cpp', 'report/change_warnings.cpp',
  'report/collections.cpp', 'report/garbage.cpp', 'report/levels_problem.cpp', 'report/placement_status.cpp', 'report/usage_problems.cpp',
  'report/load_status.cpp',
  'report/node_names.cpp', 'report/repair_report.cpp', 'report/repair_words.cpp', 'report/loss_problems.cpp', 'report/status.cpp')
node_planted = files('cluster_clock.cpp', 'exclusions.cpp', 'expiry_batch.cpp', 'policy_age.cpp', 'policy_requests.cpp', 'safety/can_stop.cpp', 'safety/quorums.cpp')
node_sound = static_library('node_sound', 'last_backup.cpp', 'token_uses.cpp', 'report/users.cpp',
  'last_seen.cpp', 'admission.cpp', 'load_report.cpp', 'change_requests.cpp', 'chunk_pacer.cpp', 'cluster.cpp', 'disk_watch.cpp', 'events.cpp', 'expiry_replica.cpp', 'expiry_sweep.cpp', 'forced_removal.cpp', 'fork.cpp', 'inquiries.cpp', 'lone_cluster.cpp',
  'memory_of_cluster.cpp', 'messages.cpp', 'node.cpp', 'peer_book.cpp', 'placement.cpp', 'quorum_watch.cpp', 'reaches.cpp',
  'request_failures.cpp', 'ring_changes.cpp', 'rooms.cpp', 'slow_disks.cpp', 'start.cpp', 'former_member.cpp', node_report,
  'safety/change_checks.cpp', 'safety/settings.cpp', 'safety/takeover.cpp', 'reconcile/plan.cpp', 'reconcile/reconciler.cpp',
  build_by_default: false, include_directories: src_include, dependencies: protocols)
node_lib = static_library('node', node_planted, objects: node_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: protocols)
node = declare_dependency(link_with: node_lib, include_directories: src_include, dependencies: protocols)
