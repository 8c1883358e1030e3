replica_sources = files('replies.cpp')
replica_planted = files('replica.cpp')
