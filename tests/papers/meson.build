test('papers swim',
  executable('papers_swim', 'swim_detector_test.cpp', 'swim_partitions_test.cpp', 'swim_suspicion_test.cpp',
    'swim_swarm_test.cpp',
    link_with: member_test_support, dependencies: [protocols, optimised_test_main]),
  suite: 'papers', timeout: 300)
test('papers causal',
  executable('papers_causal', 'causal_dotted_version_vectors_test.cpp', 'causal_gallery_test.cpp',
    dependencies: [causal, test_main]),
  suite: 'papers')
test('papers paxos',
  executable('papers_paxos', 'paxos_made_simple_test.cpp', dependencies: [protocols, test_main]), suite: 'papers')
test('papers lifeguard',
  executable('papers_lifeguard', 'lifeguard_test.cpp',
    link_with: member_test_support, dependencies: [protocols, test_main]),
  suite: 'papers', timeout: 300)
