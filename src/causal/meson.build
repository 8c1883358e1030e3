causal_sources = files('abbreviation.cpp', 'bitmap.cpp', 'codec.cpp', 'compressed.cpp', 'context_token.cpp', 'dot_set.cpp', 'lost_row.cpp', 'parts.cpp', 'retry_record.cpp', 'seen.cpp', 'version_vector.cpp')
causal_planted = files('alias.cpp', 'attempts.cpp', 'baselines.cpp', 'object.cpp', 'offer.cpp', 'partition_state.cpp',
  'version_vector_baselines.cpp', 'visibility.cpp')
causal_sound = static_library('causal_sound', causal_sources, build_by_default: false,
  include_directories: src_include, dependencies: [base, roaring])
causal_lib = static_library('causal', causal_planted, objects: causal_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [base, roaring])
causal = declare_dependency(link_with: causal_lib, include_directories: src_include, dependencies: [base, roaring])
