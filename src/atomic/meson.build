atomic_sources = files('ceiling.cpp', 'decoded_registers.cpp', 'offload.cpp', 'retention.cpp', 'retired_receipts.cpp', 'router.cpp', 'service.cpp',
  'watches.cpp')
atomic_planted = files('acceptor.cpp', 'batch.cpp', 'clock_guard.cpp', 'handover.cpp', 'home_rules.cpp', 'learner.cpp',
  'operations.cpp', 'proposer.cpp', 'proposer_accept.cpp', 'proposer_jobs.cpp', 'register.cpp', 'round.cpp',
  'sweeper.cpp', 'sync.cpp')
