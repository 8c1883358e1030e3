# A library of its own, because nodes need neither lines nor zlib.
text_encoding_lib = static_library('text_encoding', 'text_encoding.cpp', include_directories: src_include, dependencies: base)
text_lib = static_library('text', 'gunzip.cpp', 'line_reader.cpp', include_directories: src_include,
  link_with: text_encoding_lib, dependencies: [base, fmt, zlib])
text = declare_dependency(link_with: text_lib, include_directories: src_include)
