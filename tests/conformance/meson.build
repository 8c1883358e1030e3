# The C++ client runs the same files in tests/unit/client.
test('conformance python', python, args: files('python_test.py'), suite: ['unit', 'python'], timeout: 120)
test('conformance typescript', python, args: files('typescript_test.py'), env: {'BUILD': meson.project_build_root()},
  suite: ['unit', 'typescript'], timeout: 120)
