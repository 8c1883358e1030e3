# Each fuzzer is one function that takes bytes (fuzz.hpp), and one program replays the corpus of each, so that every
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
  'site_message': [wire],
  'text': [gateway],
}
further_sources = {
  'gossip': files('../support/lone_member.cpp'),
  'node': files('lone_node.cpp'),
}

if get_option('fuzzers')
  # A program for each, because libFuzzer reads the coverage counters of the whole program after every input.
  foreach name, modules : fuzzers
    executable('fuzz_' + name, name + '_fuzz.cpp', further_sources.get(name, []), 'libfuzzer.cpp',
      include_directories: include_directories('..'), link_args: '-fsanitize=fuzzer',
      dependencies: [modules, unoptimised, quickly_linked])
  endforeach
else
  sources = ['replay.cpp']
  dependencies = [unoptimised, quickly_linked]
  foreach name, modules : fuzzers
    sources += [name + '_fuzz.cpp', further_sources.get(name, [])]
    dependencies += modules
  endforeach
  replay = executable('fuzz_replay', sources, include_directories: include_directories('..'), dependencies: dependencies)
  foreach name : fuzzers.keys()
    test('fuzz ' + name, replay, args: [name, meson.current_source_dir() / 'corpus' / name], suite: 'fuzz', timeout: 120)
  endforeach
endif

test('fuzz corpus', executable('fuzz_corpus', 'corpus_test.cpp', dependencies: [wire, optimised_test_main]),
  env: {'CORPUS': meson.current_source_dir() / 'corpus'}, suite: 'fuzz')

# Inputs to begin with, from the real encoders; for when a format has changed.
executable('fuzz_seeds', 'seeds.cpp', 'lone_node.cpp', '../support/lone_member.cpp',
  include_directories: include_directories('..'),
  dependencies: [node, gateway, storage, fmt],
  build_by_default: false)
