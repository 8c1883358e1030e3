os_sources = files('look_ups.cpp', 'text_encoding.cpp')
if programs
  os_lib = static_library('os', os_sources, dependencies: [base, threads])
  os = declare_dependency(link_with: os_lib, dependencies: [base, threads])
  # Apart, because nodes and the client library need neither lines nor zlib.
  line_reader_lib = static_library('line_reader', 'gunzip.cpp', 'line_reader.cpp', dependencies: [os, fmt, zlib])
  line_reader = declare_dependency(link_with: line_reader_lib, dependencies: os)
endif
