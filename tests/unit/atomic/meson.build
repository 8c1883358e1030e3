paxos_histories = static_library('paxos_histories', '../../support/paxos_world.cpp',
  '../../scenarios/histories/paxos_histories.cpp', dependencies: [sim, unoptimised])
test('unit atomic', executable('unit_atomic', 'register_test.cpp', 'retry_test.cpp', 'service_test.cpp', 'watch_test.cpp', link_with: paxos_histories,
  dependencies: [sim, test_main]), suite: 'unit')
