test('papers swim',
  executable('papers_swim', 'swim_detector_test.cpp', 'swim_partitions_test.cpp', 'swim_suspicion_test.cpp',
    'swim_swarm_test.cpp',
    link_with: member_test_support, dependencies: [protocols, optimised_test_main]),
  suite: ['papers', 'membership'], timeout: 300)

# These are compiled with the unit tests of their modules.
foreach paper, home : {'causal': ['causal', unit_causal], 'paxos': ['topology', unit_topology],
                       'lifeguard': ['membership', unit_membership]}
  test('papers ' + paper, home[1], args: '--source-file=*/../papers/*', suite: ['papers', home[0]], timeout: 300)
endforeach
