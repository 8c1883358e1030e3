feed_sources = files('name_round.cpp', 'name_source.cpp', 'polls.cpp', 'position.cpp', 'reader.cpp', 'recent_writes.cpp',
  'service.cpp')
feed_planted = files('partition_pass.cpp', 'replica_reports.cpp')
