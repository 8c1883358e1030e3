# By itself, so that tests of storage alone can stand on it.
sim_vfs_lib = static_library('sim_vfs', 'damage.cpp', 'file.cpp', 'file_system.cpp', 'log_files.cpp', 'mount.cpp', 'troubles.cpp',
  include_directories: src_include, dependencies: [storage.partial_dependency(includes: true), common, roaring, fmt, sqlite])
sim_vfs = declare_dependency(link_with: sim_vfs_lib, include_directories: src_include)
