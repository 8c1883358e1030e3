handoff_sources = files('handoff.cpp', 'reception.cpp')
handoff_planted = files('delivery.cpp')
