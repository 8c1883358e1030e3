recovery_sources = files('actor_check.cpp')
recovery_planted = files('boot_id_check.cpp', 'recovering.cpp')
recovery_sound = static_library('recovery_sound', recovery_sources, build_by_default: false,
  include_directories: src_include, dependencies: [fmt, port])
recovery_lib = static_library('recovery', recovery_planted, objects: recovery_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [fmt, port])
recovery = declare_dependency(link_with: recovery_lib, include_directories: src_include, dependencies: [port])
