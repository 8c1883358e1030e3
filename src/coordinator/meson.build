coordinator_sources = files(
  'asking.cpp', 'backup_requests.cpp', 'buckets_request.cpp', 'coordinator.cpp', 'in_flight.cpp', 'join_request.cpp', 'latency_estimate.cpp', 'peer_object.cpp',
  'quorum.cpp', 'read_repair.cpp', 'retries.cpp', 'reachability.cpp', 'scan_cursor.cpp', 'scan_page.cpp', 'scan_request.cpp', 'stand_ins.cpp', 'trace.cpp', 'wake_queue.cpp', 'write_set.cpp')
coordinator_planted = files('forwarded_write.cpp', 'get_request.cpp', 'informed_write.cpp', 'levels.cpp', 'put_request.cpp', 'read.cpp', 'replica_set.cpp', 'write.cpp')
coordinator_sound = static_library('coordinator_sound', coordinator_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, fmt])
coordinator_lib = static_library('coordinator', coordinator_planted, objects: coordinator_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, fmt])
coordinator = declare_dependency(link_with: coordinator_lib, include_directories: src_include, dependencies: [port, atomic])
