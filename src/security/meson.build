# The part that the client library contains. It needs no libsodium.
security_client_sources = files(
  'authorities.cpp', 'certificate_checks.cpp', 'client_certificate.cpp', 'cluster_key.cpp', 'hosts.cpp', 'login.cpp',
  'openssl.cpp', 'pem.cpp', 'random.cpp', 'secret.cpp', 'tls_context.cpp', 'tls_handshake.cpp', 'tls_session.cpp', 'x509.cpp')
if programs
  security_lib = static_library('security', security_client_sources, 'gossip_cipher.cpp', 'gossip_key.cpp',
    'file_cipher.cpp', 'file_keys.cpp',
    include_directories: src_include, dependencies: [os, openssl, threads])
  security = declare_dependency(link_with: security_lib, include_directories: src_include, dependencies: [base, openssl, threads])
endif
