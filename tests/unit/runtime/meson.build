test('unit runtime',
  executable('unit_runtime', 'answer_times_test.cpp', 'listen_error_test.cpp', 'clients_test.cpp', 'config_test.cpp', 'convert_storage_test.cpp', 'descriptors_test.cpp', 'disk_batch_test.cpp', 'disk_thread_test.cpp', 'advertised_test.cpp', 'log_test.cpp', 'memory_limit_test.cpp', 'processor_use_test.cpp', 'messages_test.cpp', 'metrics_test.cpp', 'open_storage_test.cpp', 'peer_links_test.cpp', 'resolver_test.cpp', 'shard_lane_test.cpp', 'settings_help_test.cpp', 'socket_calls_test.cpp', 'start_job_test.cpp', 'stream_test.cpp', 'stream_tls_test.cpp', 'credentials_test.cpp', 'live_settings_test.cpp', 'timers_test.cpp',
    'environment_test.cpp', 'machine_test.cpp', 'read_pool_test.cpp', 'stop_signals_test.cpp', 'site_calls_test.cpp',
    '../client/fake_node.cpp', '../../support/names.cpp',
    dependencies: [runtime, client, nlohmann_json, test_main]),
  env: {'CONFIGURATION': meson.project_source_root() / 'configs/kvnode.toml'}, suite: ['unit', 'runtime'])
