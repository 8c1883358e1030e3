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
foreach name : ['elements', 'words', 'names', 'api', 'placement', 'load', 'ring', 'nodes', 'verdict', 'healing', 'cluster',
                'links', 'buckets', 'json', 'values', 'listing', 'writes', 'editor', 'key', 'data', 'page']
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
gateway_core_sound = static_library('gateway_core_sound',
  'operation/names.cpp', 'operation/operation.cpp', 'operation/precondition.cpp', 'operation/signature.cpp',
  'operation/upload_token.cpp',
  'state/access.cpp', 'state/active_uploads.cpp', 'state/budget.cpp', 'state/user_limits.cpp',
  'guard/audit.cpp', 'guard/conceal.cpp', 'guard/guard.cpp', 'guard/policy_audit.cpp',
  'tasks/atomic_items.cpp', 'tasks/collection_names.cpp', 'tasks/delete_range.cpp',
  'tasks/item_kind.cpp', 'tasks/one_step.cpp', 'tasks/other_kind.cpp', 'tasks/requests.cpp',
  'tasks/scheduler.cpp', 'tasks/task.cpp', 'tasks/idempotency_record.cpp', 'tasks/write_terms.cpp',
  'large/chunk_write.cpp', 'large/cleanup.cpp', 'large/commit.cpp', 'large/download.cpp', 'large/find_end.cpp',
  'large/sweep.cpp', 'large/upload.cpp',
  'compat/older_export.cpp', 'compat/older_program.cpp',
  'channel.cpp', 'conversation.cpp', 'execute.cpp', 'execute_once.cpp',
  build_by_default: false, include_directories: src_include, dependencies: [port, fmt])
gateway_planted = files('tasks/batch.cpp', 'tasks/idempotent_write.cpp')
gateway_core_lib = static_library('gateway_core', gateway_planted,
  objects: gateway_core_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, fmt])

gateway_lib = static_library('gateway', openapi, page_text,
  'results/cluster.cpp', 'results/keys.cpp', 'results/packer.cpp', 'results/uploads.cpp',
  'handlers/answer.cpp', 'handlers/arguments.cpp', 'handlers/atomic.cpp', 'handlers/backup.cpp', 'handlers/buckets.cpp',
  'handlers/decode.cpp', 'handlers/items.cpp', 'handlers/large.cpp', 'handlers/node.cpp', 'handlers/plain.cpp',
  'handlers/links.cpp', 'handlers/feed.cpp', 'handlers/read_change.cpp', 'handlers/users.cpp',
  'msgpack/session.cpp', 'text/command.cpp', 'text/session.cpp', 'http/session.cpp',
  'http/codecs/batch.cpp', 'http/codecs/cluster_metrics.cpp', 'http/codecs/codec.cpp', 'http/codecs/control.cpp',
  'http/codecs/metrics.cpp', 'http/codecs/page.cpp', 'http/codecs/pairs.cpp', 'http/codecs/representation.cpp',
  'http/codecs/atomic.cpp', 'http/codecs/feed.cpp', 'http/codecs/uploads.cpp', 'http/codecs/values.cpp',
  'http/json/batch_items.cpp', 'http/json/errors.cpp', 'http/json/json.cpp', 'http/json/read_json.cpp',
  'http/json/results.cpp', 'http/json/entry_views.cpp', 'http/codecs/entries.cpp', 'http/codecs/members.cpp',
  'http/routing/authorization.cpp', 'http/routing/origin.cpp', 'http/routing/parameters.cpp', 'http/routing/router.cpp',
  'http/syntax/fields.cpp', 'http/syntax/framing.cpp', 'http/syntax/message.cpp', 'http/syntax/parser.cpp',
  'http/syntax/handles.cpp', 'http/syntax/target.cpp', 'http/routing/idempotency_key.cpp',
  link_with: gateway_core_lib,
  include_directories: src_include,
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [port, redis_format, fmt, llhttp, nlohmann_json])
gateway = declare_dependency(link_with: [gateway_lib, gateway_core_lib], include_directories: src_include, dependencies: [port, redis, fmt, llhttp])

gateway_redis_lib = static_library('gateway_redis',
  'redis/command_table.cpp', 'redis/connection.cpp', 'redis/info.cpp', 'redis/job.cpp', 'redis/listing.cpp', 'redis/multi.cpp', 'redis/parser.cpp',
  'redis/pipeline.cpp', 'redis/rename.cpp', 'redis/scripts.cpp', 'redis/server.cpp', 'redis/session.cpp', 'redis/slots.cpp',
  'redis/transaction.cpp',
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: gateway)
gateway_redis = declare_dependency(link_with: gateway_redis_lib, dependencies: gateway)
