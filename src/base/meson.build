base_lib = static_library('base',
  'address.cpp', 'address_kind.cpp', 'base64.cpp', 'ensure.cpp', 'error.cpp', 'hash.cpp', 'host_port.cpp', 'ids.cpp', 'mac.cpp', 'random.cpp', 'spelling.cpp',
  'printable.cpp', 'secret_box.cpp', 'utf8.cpp', 'words.cpp',
  include_directories: src_include,
  dependencies: [xxhash, sodium, common])
base = declare_dependency(link_with: base_lib, include_directories: src_include, dependencies: [sodium, common])
