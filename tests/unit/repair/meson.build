test('unit repair',
     executable('unit_repair', 'exchange_test.cpp', 'pull_test.cpp', 'reaping_test.cpp', 'scrub_test.cpp',
                dependencies: [protocols, causal, storage, test_main]),
     suite: 'unit')
