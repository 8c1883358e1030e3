repair_sources = files('baseline_exchange.cpp',
  'descent.cpp', 'exchange.cpp', 'hint_flows.cpp', 'look.cpp', 'looks.cpp', 'marks.cpp', 'peer_views.cpp', 'repair.cpp',
  'repair_findings.cpp', 'responder.cpp', 'resync.cpp', 'scrub.cpp', 'trees.cpp')
repair_planted = files('gaps.cpp', 'reaper.cpp')
