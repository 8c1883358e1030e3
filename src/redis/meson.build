# The stored forms, which kvcli and backups read too.
redis_format_lib = static_library('redis_format',
  'collection.cpp', 'glob.cpp', 'resp.cpp', 'words.cpp',
  dependencies: [base, fmt])
redis_format = declare_dependency(link_with: redis_format_lib, dependencies: [base, fmt])

subdir('lua')

redis_lib = static_library('redis',
  'commands.cpp', 'entry.cpp', 'program.cpp', 'string_commands.cpp',
  dependencies: [redis_format, redis_lua])
redis = declare_dependency(link_with: redis_lib, dependencies: [redis_format, redis_lua])
