# What an operator writes, apart: it needs no sockets.
runtime_settings_lib = static_library('runtime_settings',
  'config.cpp', 'doors.cpp', 'flags.cpp', 'meant_key.cpp', 'settings_keys.cpp', 'settings_words.cpp',
  'take_over.cpp', 'toml_mistakes.cpp', 'units.cpp', 'value_forms.cpp',
  include_directories: src_include,
  dependencies: [node, storage, fmt, tomlplusplus])
runtime_settings = declare_dependency(link_with: runtime_settings_lib, include_directories: src_include,
  dependencies: [node, storage])

# Apart, because its header of the kernel and the C library's, which libuv includes, exclude each other.
packets_lib = static_library('packets', 'packets.cpp', include_directories: src_include, dependencies: links)
# Apart, because its header has names of the kernel's too.
socket_calls_lib = static_library('socket_calls', 'socket_calls.cpp', include_directories: src_include, dependencies: [base, liburing])

runtime_lib = static_library('runtime',
  'answer_times.cpp', 'cannot_listen.cpp', 'directory_rights.cpp', 'hang_up.cpp', 'log_file.cpp', 'reload.cpp',
  'client_connection.cpp', 'clients.cpp', 'datagrams.cpp', 'descriptors.cpp', 'disk_batch.cpp', 'disk_thread.cpp', 'driver.cpp', 'event_sink.cpp',
  'data_room.cpp', 'histogram.cpp', 'host_names.cpp', 'housekeeping.cpp', 'listener.cpp', 'log.cpp', 'loop.cpp', 'machine_metrics.cpp', 'memory_limit.cpp', 'open_storage.cpp', 'peer_links.cpp', 'peer_traffic.cpp',
  'process.cpp', 'request_metrics.cpp', 'resolver.cpp', 'sentences.cpp', 'serve.cpp', 'shard_lane.cpp', 'sockaddr.cpp', 'start_job.cpp', 'stream.cpp', 'stream_queue.cpp',
  'timers.cpp',
  'wait_for_doors.cpp', 'storage_place.cpp', 'convert_storage.cpp',
  include_directories: src_include,
  link_with: [packets_lib, socket_calls_lib],
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [runtime_settings, links, node, gateway, names, storage, storage_conversion, libuv, spdlog, fmt, nlohmann_json, threads])
runtime = declare_dependency(link_with: runtime_lib, include_directories: src_include,
  dependencies: [runtime_settings, links, node, gateway, names, storage, libuv, spdlog, threads])
