test('unit transfer',
     executable('unit_transfer', 'fed_together_test.cpp', 'moving_test.cpp', 'pull_test.cpp',
                dependencies: [protocols, causal, storage, test_main]),
     suite: 'unit')
