# Debian 12 has llhttp as sources only, beside the package for Node.js that is made of them.
llhttp = dependency('libllhttp', required: not import('fs').exists('/usr/share/llhttp/llhttp.c'), include_type: 'system')
if not llhttp.found()
  add_languages('c', native: false)
  llhttp_headers = include_directories('/usr/share/include/llhttp', is_system: true)
  llhttp_lib = static_library('llhttp', '/usr/share/llhttp/api.c', '/usr/share/llhttp/http.c', '/usr/share/llhttp/llhttp.c',
    include_directories: llhttp_headers, override_options: ['werror=false', 'warning_level=0', 'unity=off'])
  llhttp = declare_dependency(link_with: llhttp_lib, include_directories: llhttp_headers)
endif

openapi = configure_file(input: 'http/codecs/openapi.cpp.in', output: 'openapi.cpp',
  configuration: {'openapi': import('fs').read('../../docs/openapi.json')})

fs = import('fs')
scripts = ''
hashes = []
foreach name : ['elements', 'placement', 'measures', 'ring', 'nodes', 'verdict', 'healing', 'buckets', 'key', 'page']
  script = 'http/page' / name + '.js'
  scripts += '<script>' + fs.read(script) + '</script>\n'
  hashes += '"' + fs.hash(script, 'sha256') + '"'
endforeach
page_text = configure_file(input: 'http/codecs/page_text.cpp.in', output: 'page_text.cpp', configuration: {
  'page': fs.read('http/page/page.html').replace('@style@', fs.read('http/page/page.css')).replace('@scripts@', scripts),
  'style': fs.hash('http/page/page.css', 'sha256'),
  'count': hashes.length(),
  'scripts': ', '.join(hashes),
})

# The entry point and all behind it. The simulator links these objects with its own core.
gateway_core_lib = static_library('gateway_core',
  'access.cpp', 'arguments.cpp', 'audit.cpp', 'batch.cpp', 'budget.cpp', 'channel.cpp', 'conceal.cpp', 'conversation.cpp',
  'atomic_items.cpp', 'collection_names.cpp', 'delete_range.cpp', 'execute.cpp', 'guard.cpp', 'item_kind.cpp',
  'older_export.cpp', 'older_program.cpp', 'operation.cpp', 'other_kind.cpp', 'precondition.cpp', 'requests.cpp',
  'task.cpp', 'user_limits.cpp', 'handlers/buckets.cpp', 'handlers/users.cpp',
  'large/active_uploads.cpp', 'large/cleanup.cpp', 'large/commit.cpp', 'large/download.cpp',
  'large/chunk_write.cpp', 'large/find_end.cpp', 'large/signature.cpp', 'large/sweep.cpp',
  'large/upload.cpp', 'large/upload_token.cpp',
  include_directories: src_include, dependencies: [port, fmt])

gateway_lib = static_library('gateway', openapi, page_text,
  'handlers/atomic.cpp', 'handlers/backup.cpp', 'handlers/items.cpp', 'handlers/large.cpp', 'handlers/node.cpp', 'handlers/plain.cpp',
  'handlers/read_change.cpp', 'answer.cpp', 'decode.cpp', 'describe.cpp', 'describe_change.cpp', 'describe_repair.cpp', 'describe_ring.cpp',
  'msgpack/session.cpp', 'text/command.cpp', 'text/session.cpp', 'http/session.cpp',
  'http/codecs/batch.cpp', 'http/codecs/cluster_metrics.cpp', 'http/codecs/codec.cpp', 'http/codecs/control.cpp',
  'http/codecs/metrics.cpp', 'http/codecs/page.cpp', 'http/codecs/pairs.cpp', 'http/codecs/representation.cpp',
  'http/codecs/atomic.cpp', 'http/codecs/uploads.cpp', 'http/codecs/values.cpp',
  'http/json/batch_items.cpp', 'http/json/errors.cpp', 'http/json/json.cpp', 'http/json/read_json.cpp',
  'http/routing/authorization.cpp', 'http/routing/handles.cpp',
  'http/routing/origin.cpp', 'http/routing/parameters.cpp', 'http/routing/router.cpp',
  'http/syntax/fields.cpp', 'http/syntax/framing.cpp', 'http/syntax/message.cpp', 'http/syntax/parser.cpp',
  'http/syntax/target.cpp',
  link_with: gateway_core_lib,
  include_directories: src_include,
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [port, redis_format, fmt, llhttp, nlohmann_json])
gateway = declare_dependency(link_with: [gateway_lib, gateway_core_lib], include_directories: src_include, dependencies: [port, redis, fmt, llhttp])

gateway_redis_lib = static_library('gateway_redis',
  'redis/command_table.cpp', 'redis/connection.cpp', 'redis/info.cpp', 'redis/job.cpp', 'redis/listing.cpp', 'redis/multi.cpp', 'redis/parser.cpp',
  'redis/pipeline.cpp', 'redis/rename.cpp', 'redis/scripts.cpp', 'redis/server.cpp', 'redis/session.cpp', 'redis/transaction.cpp',
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: gateway)
gateway_redis = declare_dependency(link_with: gateway_redis_lib, dependencies: gateway)
