# Debian 12 has llhttp as sources only, beside the package for Node.js that is made of them.
llhttp = dependency('libllhttp', required: not import('fs').exists('/usr/share/llhttp/llhttp.c'), include_type: 'system')
if not llhttp.found()
  add_languages('c', native: false)
  llhttp_headers = include_directories('/usr/share/include/llhttp', is_system: true)
  llhttp_lib = static_library('llhttp', '/usr/share/llhttp/api.c', '/usr/share/llhttp/http.c', '/usr/share/llhttp/llhttp.c',
    include_directories: llhttp_headers, override_options: ['werror=false', 'warning_level=0', 'unity=off'])
  llhttp = declare_dependency(link_with: llhttp_lib, include_directories: llhttp_headers)
endif

openapi = configure_file(input: 'http/openapi.cpp.in', output: 'openapi.cpp',
  configuration: {'openapi': import('fs').read('../../docs/openapi.json')})

fs = import('fs')
scripts = ''
hashes = []
foreach name : ['elements', 'placement', 'measures', 'ring', 'nodes', 'verdict', 'healing', 'key', 'page']
  script = 'http/page' / name + '.js'
  scripts += '<script>' + fs.read(script) + '</script>\n'
  hashes += '"' + fs.hash(script, 'sha256') + '"'
endforeach
page_text = configure_file(input: 'http/page_text.cpp.in', output: 'page_text.cpp', configuration: {
  'page': fs.read('http/page/page.html').replace('@style@', fs.read('http/page/page.css')).replace('@scripts@', scripts),
  'style': fs.hash('http/page/page.css', 'sha256'),
  'count': hashes.length(),
  'scripts': ', '.join(hashes),
})

gateway_lib = static_library('gateway', openapi, page_text,
  'answer.cpp', 'arguments.cpp', 'call.cpp', 'client_key.cpp', 'conversation.cpp', 'describe.cpp',
  'describe_change.cpp', 'describe_repair.cpp', 'describe_ring.cpp', 'read_change.cpp', 'replacement.cpp',
  'session.cpp', 'text_command.cpp', 'text_session.cpp',
  'http/batch.cpp', 'http/batch_items.cpp', 'http/batch_requests.cpp', 'http/cluster_metrics.cpp', 'http/control.cpp',
  'http/encoded_pairs.cpp', 'http/encoding.cpp', 'http/errors.cpp', 'http/exchange.cpp', 'http/guests.cpp',
  'http/handles.cpp', 'http/health.cpp', 'http/json.cpp', 'http/large_values.cpp', 'http/long_answer.cpp',
  'http/message.cpp', 'http/metrics.cpp', 'http/options.cpp', 'http/page.cpp', 'http/parser.cpp', 'http/pieces.cpp',
  'http/read_json.cpp', 'http/read_key.cpp', 'http/representation.cpp', 'http/routes.cpp', 'http/session.cpp',
  'http/simple_pairs.cpp', 'http/target.cpp', 'http/traces.cpp', 'http/upload_body.cpp', 'http/uploads.cpp',
  'http/values.cpp', 'http/write_key.cpp',
  'large/budget.cpp', 'large/calls.cpp', 'large/checked.cpp', 'large/chunks.cpp', 'large/commit.cpp', 'large/download.cpp',
  'large/entry.cpp', 'large/envelope.cpp', 'large/find_end.cpp', 'large/index.cpp', 'large/plain_view.cpp',
  'large/sweep.cpp', 'large/upload.cpp', 'large/upload_id.cpp', 'large/upload_token.cpp',
  include_directories: src_include,
  cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [port, fmt, llhttp, nlohmann_json])
gateway = declare_dependency(link_with: gateway_lib, include_directories: src_include, dependencies: [port, fmt, llhttp])
