# Each fuzzer is one function that takes bytes (fuzz.hpp), linked with a main that replays its corpus, so that every
# build with every compiler tests what was ever found. With -Dfuzzers=true, a build of tools/fuzz, libFuzzer calls it.
fuzzers = {
  'answer': [client],
  'boot': [node, storage],
  'cluster_key': [security],
  'compressed': [causal],
  'config': [runtime_settings],
  'context': [causal],
  'cursor': [protocols],
  'dot_set': [causal],
  'dump': [redis_format],
  'frame': [wire],
  'gossip': [protocols],
  'gossip_cipher': [security],
  'handshake': [security],
  'http': [gateway],
  'login': [security, tomlplusplus],
  'message': [wire],
  'methods': [gateway],
  'node': [node, gateway, storage],
  'object': [storage],
  'partition_state': [causal],
  'redis': [gateway_redis],
  'redis_program': [redis],
  'ring': [ring],
  'script': [redis_lua],
  'session': [gateway],
  'text': [gateway],
}
further_sources = {
  'gossip': files('../support/lone_member.cpp'),
  'node': files('lone_node.cpp'),
}
fuzzing = get_option('fuzzers')

foreach name, rooms : fuzzers
  program = executable('fuzz_' + name,
    name + '_fuzz.cpp', further_sources.get(name, []), fuzzing ? 'libfuzzer.cpp' : 'replay.cpp',
    include_directories: include_directories('..'),
    link_args: fuzzing ? ['-fsanitize=fuzzer'] : [],
    dependencies: [rooms, unoptimised, quickly_linked])
  if not fuzzing
    test('fuzz ' + name, program, args: meson.current_source_dir() / 'corpus' / name, suite: 'fuzz')
  endif
endforeach

test('fuzz corpus', executable('fuzz_corpus', 'corpus_test.cpp', dependencies: [wire, optimised_test_main]),
  env: {'CORPUS': meson.current_source_dir() / 'corpus'}, suite: 'fuzz')

# Inputs to begin with, from the real encoders; for when a format has changed.
executable('fuzz_seeds', 'seeds.cpp', 'lone_node.cpp', '../support/lone_member.cpp',
  include_directories: include_directories('..'),
  dependencies: [node, gateway, storage, fmt],
  build_by_default: false)
