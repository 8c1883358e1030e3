transport_sources = files('choice.cpp', 'connection.cpp', 'connections.cpp', 'connections_aliases.cpp', 'connections_report.cpp', 'packet_loss.cpp')
transport_planted = files('keepalive.cpp')
transport_sound = static_library('transport_sound', transport_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, wire, fmt])
transport_lib = static_library('transport', transport_planted, objects: transport_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, wire, fmt])
transport = declare_dependency(link_with: transport_lib, include_directories: src_include, dependencies: [port, wire, fmt])
