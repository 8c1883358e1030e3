causal_model = declare_dependency(
  link_with: static_library('causal_model', 'model.cpp', dependencies: [causal, rapidcheck]),
  include_directories: include_directories('.'),
  dependencies: [causal, rapidcheck])

test('unit causal',
  executable('unit_causal',
    'codec_test.cpp', 'context_token_test.cpp', 'dot_set_test.cpp', 'histories_test.cpp', 'laws_test.cpp', 'parts_test.cpp',
    'compressed_test.cpp', 'partition_state_test.cpp', 'retry_record_test.cpp', 'version_vector_test.cpp', 'visibility_test.cpp',
    dependencies: [causal_model, test_main]),
  env: ['RC_PARAMS=max_success=1000'],
  suite: 'unit')
