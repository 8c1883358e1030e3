erasure_sources = files('remnant.cpp', 'report.cpp', 'row_search.cpp', 'schedule.cpp', 'service.cpp')
erasure_planted = files('row_pass.cpp')
