# Debian's own Python first: that is the one which has python3-msgpack.
test('unit python', find_program('/usr/bin/python3', 'python3'),
  args: files('core_test.py'),
  env: {'VERSION': meson.project_version(), 'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python large values', find_program('/usr/bin/python3', 'python3'),
  args: files('large_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python arguments', find_program('/usr/bin/python3', 'python3'),
  args: files('arguments_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python logins', find_program('/usr/bin/python3', 'python3'),
  args: files('login_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python tls', find_program('/usr/bin/python3', 'python3'),
  args: files('tls_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  timeout: 300,
  suite: 'unit')
test('unit python data model', find_program('/usr/bin/python3', 'python3'),
  args: files('data_model_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python zones', find_program('/usr/bin/python3', 'python3'),
  args: files('zone_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
test('unit python watch', find_program('/usr/bin/python3', 'python3'),
  args: files('watch_test.py'),
  env: {'PYTHONDONTWRITEBYTECODE': '1'},
  suite: 'unit')
foreach name : ['clock', 'collections', 'package', 'table']
  test('unit python ' + name, find_program('/usr/bin/python3', 'python3'),
    args: files(name + '_test.py'),
    env: {'PYTHONDONTWRITEBYTECODE': '1'},
    timeout: 120,
    suite: 'unit')
endforeach
