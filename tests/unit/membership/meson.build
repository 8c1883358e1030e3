member_test_support = static_library('member_test_support',
  '../../support/gossip_network.cpp', '../../support/lone_member.cpp', dependencies: protocols,
  include_directories: include_directories('../..'))
unit_membership = executable('unit_membership', '../../papers/lifeguard_test.cpp',
  'flap_detector_test.cpp', 'courier_test.cpp', 'dissemination_test.cpp', 'former_members_test.cpp',
  'membership_test.cpp', 'node_names_test.cpp', 'precedence_test.cpp', 'reach_test.cpp', 'rotation_test.cpp', 'self_test.cpp', 'suspicion_test.cpp',
  link_with: member_test_support, dependencies: [protocols, rapidcheck, test_main])
test('unit membership', unit_membership, args: '--source-file-exclude=*/../papers/*', suite: ['unit', 'membership'])
