test('unit handoff',
     executable('unit_handoff', 'delivery_test.cpp', 'reception_test.cpp',
                dependencies : [ protocols, causal, test_main ]),
     suite : 'unit')
