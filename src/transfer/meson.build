transfer_sources = files('asked.cpp', 'fed_together.cpp', 'heir.cpp', 'report.cpp', 'source.cpp', 'transfer.cpp', 'views.cpp')
transfer_planted = files('arrivals.cpp', 'leftovers.cpp', 'pull.cpp')
