expiry_sources = files('early_repair.cpp', 'replica.cpp', 'sweep.cpp')
expiry_planted = files('batch.cpp', 'cluster_clock.cpp', 'delivery_bound.cpp')
