wire_lib = static_library('wire',
  'codec.cpp', 'frame.cpp', 'hello.cpp', 'boot_id.cpp', 'messages.cpp', 'site_codec.cpp', 'stranger.cpp',
  include_directories: src_include,
  dependencies: [base, causal, ring, msgpack, fmt])
wire = declare_dependency(link_with: wire_lib, include_directories: src_include, dependencies: [base, causal, ring, msgpack, fmt])
