text_lib = static_library('text', 'line_reader.cpp', 'text_encoding.cpp', include_directories: src_include, dependencies: [base, fmt])
text = declare_dependency(link_with: text_lib, include_directories: src_include)
