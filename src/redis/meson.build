# The stored forms, which kvcli and backups read too.
redis_format_lib = static_library('redis_format',
  'glob.cpp',
  'encoding/collection.cpp', 'encoding/dump.cpp', 'encoding/resp.cpp', 'encoding/value_json.cpp', 'encoding/words.cpp',
  dependencies: [base, fmt, lzf, nlohmann_json])
redis_format = declare_dependency(link_with: redis_format_lib, dependencies: [base, fmt])

subdir('lua')

redis_lib = static_library('redis',
  'call.cpp', 'commands.cpp', 'elements.cpp', 'entry.cpp', 'floats.cpp', 'program.cpp',
  'bit_commands.cpp', 'collection_commands.cpp', 'generic_commands.cpp', 'hash_commands.cpp', 'list_commands.cpp',
  'script_commands.cpp', 'set_commands.cpp', 'string_commands.cpp', 'zset_commands.cpp',
  dependencies: [redis_format, redis_lua])
redis = declare_dependency(link_with: redis_lib, dependencies: [redis_format, redis_lua])
