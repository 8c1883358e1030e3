lua_dependencies = [lua_bitop, lua, openssl, msgpack, fmt]
redis_lua_lib = static_library('redis_lua',
  'arena.cpp', 'base_library.cpp', 'cjson.cpp', 'cmsgpack.cpp', 'collisions.cpp', 'patterns.cpp', 'read_only.cpp',
  'redis_library.cpp', 'replies.cpp', 'run.cpp', 'script.cpp', 'stack.cpp', 'standard_libraries.cpp', 'struct.cpp',
  dependencies: [redis_format, lua_dependencies])
redis_lua = declare_dependency(link_with: redis_lua_lib, dependencies: [redis_format, lua_dependencies])
