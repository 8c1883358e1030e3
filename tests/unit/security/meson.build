test('unit security',
  executable('unit_security', 'cluster_key_test.cpp', 'gossip_cipher_test.cpp', 'login_test.cpp', 'tls_test.cpp',
    'file_cipher_test.cpp', 'secret_test.cpp',
    dependencies: [security, test_main]),
  suite: ['unit', 'security'], timeout: 120)
