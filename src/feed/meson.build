feed_sources = files('name_round.cpp', 'name_source.cpp', 'position.cpp', 'reader.cpp', 'service.cpp')
feed_planted = files('partition_pass.cpp')
