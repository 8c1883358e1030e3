# What an operator writes, apart: it needs no sockets.
runtime_settings_lib = static_library('runtime_settings',
  'config/config.cpp', 'config/advertised.cpp', 'config/flags.cpp', 'config/suggest_key.cpp', 'config/settings_keys.cpp', 'config/settings_help.cpp',
  'config/environment.cpp', 'config/live_settings.cpp', 'config/toml_mistakes.cpp', 'config/units.cpp', 'config/value_forms.cpp',
  include_directories: src_include,
  dependencies: [node, security, storage, fmt, tomlplusplus])
runtime_settings = declare_dependency(link_with: runtime_settings_lib, include_directories: src_include,
  dependencies: [node, storage])

# Apart, because its header of the kernel and the C library's, which libuv includes, exclude each other.
packets_lib = static_library('packets', 'net/packets.cpp', include_directories: src_include, dependencies: transport)
# Apart, because its header has names of the kernel's too.
socket_calls_lib = static_library('socket_calls', 'net/socket_calls.cpp', include_directories: src_include, dependencies: [base, liburing])
# Apart, because the client library's headers and the gateway's are both slow to compile.
site_calls_lib = static_library('site_calls', 'sites/site_calls.cpp', 'sites/site_client.cpp', dependencies: [client, port, fmt])

runtime_lib = static_library('runtime',
  'driver.cpp', 'housekeeping.cpp', 'launcher.cpp', 'serve.cpp', 'sibling.cpp',
  'auth/audit_log.cpp', 'auth/credentials.cpp', 'auth/node_security.cpp', 'auth/secured_mark.cpp',
  'auth/user_access.cpp', 'auth/watched_file.cpp',
  'config/reload.cpp',
  'disk/convert_storage.cpp', 'disk/directory_access.cpp', 'disk/disk_batch.cpp', 'disk/disk_thread.cpp',
  'disk/node_directories.cpp', 'disk/old_copies.cpp', 'disk/open_storage.cpp', 'disk/read_pool.cpp', 'disk/shard_lane.cpp', 'disk/storage_location.cpp',
  'log/log.cpp', 'log/log_file.cpp', 'log/peer_log_limit.cpp', 'log/sentences.cpp',
  'loop/event_sink.cpp', 'loop/loop.cpp', 'loop/timers.cpp',
  'machine/board.cpp', 'machine/layout.cpp',
  'metrics/histogram.cpp', 'metrics/machine_metrics.cpp', 'metrics/peer_latencies.cpp', 'metrics/peer_traffic.cpp',
  'metrics/request_metrics.cpp', 'metrics/usage_monitor.cpp',
  'net/address_watch.cpp', 'net/client_connection.cpp', 'net/clients.cpp', 'net/datagrams.cpp',
  'net/handshake_pacer.cpp', 'net/host_names.cpp', 'net/listen_error.cpp', 'net/listener.cpp', 'net/peer_links.cpp',
  'net/peer_socket.cpp', 'net/resolver.cpp', 'net/sockaddr.cpp', 'net/stream.cpp', 'net/stream_queue.cpp',
  'net/shared_port.cpp', 'net/stream_tls.cpp', 'net/wait_for_addresses.cpp',
  'process/allocator.cpp', 'process/descriptors.cpp', 'process/hang_up.cpp', 'process/memory_limit.cpp', 'process/processor_use.cpp',
  'process/cgroups.cpp', 'process/process.cpp', 'process/processors.cpp', 'process/start_job.cpp',
  include_directories: src_include,
  link_with: [packets_lib, socket_calls_lib, site_calls_lib],
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [runtime_settings, transport, node, gateway, gateway_redis, security, os, storage, storage_conversion, libuv, spdlog, fmt, nlohmann_json, threads])
runtime = declare_dependency(link_with: runtime_lib, include_directories: src_include,
  dependencies: [runtime_settings, transport, node, gateway, security, os, storage, libuv, spdlog, threads])
