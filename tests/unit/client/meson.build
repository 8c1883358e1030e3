test('unit client',
  executable('unit_client', 'calls_test.cpp', 'change_test.cpp', 'client_test.cpp', 'conformance_test.cpp', 'error_test.cpp',
    'atomic_test.cpp', 'bindings_test.cpp', 'collection_test.cpp', 'expiry_test.cpp', 'sort_key_test.cpp', 'throttle_test.cpp', 'zone_test.cpp',
    'fake_node.cpp', 'large_test.cpp', 'login_test.cpp', 'names_test.cpp', 'nodes_test.cpp', 'process_test.cpp', 'result_test.cpp', 'scan_test.cpp', '../../support/names.cpp',
    dependencies: [client, wire, nlohmann_json, test_main]),
  env: {'CONFORMANCE': meson.project_source_root() / 'tests/conformance'},
  suite: ['unit', 'client'], timeout: 300)
