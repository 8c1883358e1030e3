links_sources = files('choice.cpp', 'link.cpp', 'links.cpp', 'links_report.cpp', 'packet_loss.cpp')
links_planted = files('keepalive.cpp')
links_sound = static_library('links_sound', links_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, wire, fmt])
links_lib = static_library('links', links_planted, objects: links_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, wire, fmt])
links = declare_dependency(link_with: links_lib, include_directories: src_include, dependencies: [port, wire, fmt])
