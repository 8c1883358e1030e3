coordinator_sources = files(
  'asking.cpp', 'backup_requests.cpp', 'buckets_request.cpp', 'coordinator.cpp', 'in_flight.cpp', 'join_request.cpp', 'latency_estimate.cpp', 'peer_object.cpp',
  'changes_request.cpp', 'collections_request.cpp', 'item_reader.cpp', 'item_requests.cpp', 'page_reader.cpp', 'query_request.cpp', 'states_request.cpp',
  'quorum.cpp', 'reachability.cpp', 'read_ahead.cpp', 'read_repair.cpp', 'retries.cpp', 'scan_cursor.cpp', 'scan_request.cpp', 'stand_ins.cpp', 'trace.cpp', 'wake_queue.cpp', 'write_set.cpp')
coordinator_planted = files('disputes.cpp', 'forwarded_write.cpp', 'contexts.cpp', 'get_request.cpp', 'informed_write.cpp', 'levels.cpp', 'put_request.cpp', 'read.cpp', 'replica_latencies.cpp', 'replica_set.cpp', 'scan_page.cpp', 'write.cpp',
  'item_watches.cpp', 'put_request_answer.cpp', 'watch_position.cpp')
