test('unit wire',
     executable('unit_wire', 'codec_test.cpp', 'frame_test.cpp', 'boot_id_test.cpp', 'envelope_test.cpp', 'reader_test.cpp', 'scan_test.cpp', 'shared_object_test.cpp',
                'stranger_test.cpp', dependencies : [ wire, test_main ]),
     suite: ['unit', 'wire', 'format'], timeout: 120)
