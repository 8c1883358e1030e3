# A library of its own, because no other file may be compiled for AVX2.
hash_libs = []
hash_args = []
if host_machine.cpu_family() == 'x86_64'
  hash_libs += static_library('hash_avx2', 'hash_avx2.cpp', cpp_args: '-mavx2', include_directories: src_include,
    dependencies: xxhash)
  hash_args += '-DSTARLING_HASH_AVX2'
endif

base_lib = static_library('base',
  'address.cpp', 'address_kind.cpp', 'base64.cpp', 'crc32.cpp', 'duration_text.cpp', 'ensure.cpp', 'error.cpp', 'hash.cpp', 'host_port.cpp', 'ids.cpp', 'mac.cpp', 'random.cpp', 'spelling.cpp',
  'compression.cpp', 'printable.cpp', 'secret_box.cpp', 'slice.cpp', 'utf8.cpp', 'words.cpp',
  include_directories: src_include, cpp_args: hash_args, link_with: hash_libs,
  dependencies: [xxhash, sodium, zstd, common])
base = declare_dependency(link_with: base_lib, include_directories: src_include, dependencies: [sodium, zstd, common])
