test('unit links', executable('unit_links', 'choice_test.cpp', 'links_test.cpp', 'packet_loss_test.cpp',
  'keepalive_test.cpp', dependencies: [links, test_main]),
  suite: 'unit')
