# The C++ client runs the same files in tests/unit/client.
test('conformance python', python, args: files('python_test.py'), suite: ['unit', 'python'], timeout: 120)
