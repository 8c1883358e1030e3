feed_sources = files('applier.cpp', 'feed.cpp', 'runner.cpp', 'site_read.cpp', 'site_server.cpp', 'survey.cpp',
  'request_delta.cpp', 'write_signal.cpp',
  'changes/name_round.cpp', 'changes/name_source.cpp', 'changes/position.cpp', 'changes/reader.cpp', 'changes/service.cpp')
feed_planted = files('replica.cpp', 'changes/partition_pass.cpp')
