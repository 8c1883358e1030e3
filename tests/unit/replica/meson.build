test('unit replica', executable('unit_replica', 'replica_test.cpp', dependencies: [protocols, causal, test_main]), suite: 'unit')
