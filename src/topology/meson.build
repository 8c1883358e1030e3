topology_sources = files(
  'cluster_record.cpp', 'epoch_watch.cpp', 'founder.cpp', 'founding.cpp', 'imbalance.cpp', 'joiner.cpp', 'joiners.cpp', 'new_lineage.cpp', 'participant.cpp', 'proposer.cpp', 'seed_poll.cpp',
  'register.cpp', 'revoked_tokens.cpp', 'ring_chain.cpp', 'secret_rollover.cpp', 'witnessed_votes.cpp')
topology_planted = files('acceptor.cpp', 'conductor.cpp', 'incarnation.cpp', 'intent.cpp', 'ring_book.cpp', 'voter_watch.cpp')
