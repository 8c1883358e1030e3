# The bytes that nodes send and store, as they are in each version of the peer protocol and in the files. Data and peers
# of every release in service hold these: what changes them needs a version (docs/internals/contributing.md).
test('golden bytes',
  executable('golden', 'messages_test.cpp', 'records_test.cpp', dependencies: [node, storage, fmt, test_main]),
  env: {'GOLDEN': meson.current_source_dir()}, suite: ['unit', 'wire'])

test('bindings of the public structs', find_program('bindings_test.py'), suite: ['unit', 'client'])

# Every result as MessagePack, as HTTP's JSON, as the C++ client decodes it and as kvcli prints it.
test('golden results',
  executable('golden_results', 'results_test.cpp', 'idempotency_test.cpp',
    dependencies: [gateway, client, nlohmann_json, test_main],
    cpp_args: '-DSTARLING_VERSION="@0@"'.format(meson.project_version())),
  env: {'GOLDEN': meson.current_source_dir()}, suite: ['unit', 'gateway', 'client', 'protocol'])
test('golden results by their lists, and in kvcli', python, args: files('results_test.py'), depends: kvcli,
  env: {'KVCLI': kvcli.full_path()}, suite: ['unit', 'protocol', 'tools'], timeout: 120)
