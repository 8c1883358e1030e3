unit_causal = executable('unit_causal',
  '../../papers/causal_dotted_version_vectors_test.cpp', '../../papers/causal_gallery_test.cpp',
  'codec_test.cpp', 'context_token_test.cpp', 'dot_set_test.cpp', 'histories_test.cpp', 'laws_test.cpp', 'parts_test.cpp',
  'baselines_test.cpp',
  'compressed_test.cpp', 'partition_state_test.cpp', 'retry_record_test.cpp', 'version_vector_test.cpp', 'visibility_test.cpp',
  link_with: static_library('causal_model', 'model.cpp', dependencies: [causal, rapidcheck]),
  dependencies: [causal, rapidcheck, test_main])
test('unit causal', unit_causal, args: '--source-file-exclude=*/../papers/*', env: ['RC_PARAMS=max_success=1000'],
  suite: ['unit', 'causal'], timeout: 120)
