paxos_histories = static_library('paxos_histories', '../../support/paxos_world.cpp',
  '../../scenarios/histories/paxos_histories.cpp', dependencies: [sim, unoptimised])
unit_atomic = executable('unit_atomic', '../topology/register_planted_test.cpp',
  'decoded_registers_test.cpp', 'home_test.cpp', 'learner_test.cpp', 'lost_vote_test.cpp', 'offload_test.cpp', 'register_test.cpp', 'retry_test.cpp',
  'service_test.cpp', 'watch_test.cpp',
  link_with: paxos_histories, dependencies: [sim, test_main])
test('unit atomic', unit_atomic, suite: ['unit', 'atomic'], timeout: 120,
  args: '--source-file-exclude=*/register_planted_test.cpp')
# It needs the simulator's core too.
test('unit topology planted', unit_atomic, args: '--source-file=*/register_planted_test.cpp', suite: ['unit', 'topology'], timeout: 300)
