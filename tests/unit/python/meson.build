foreach name : ['arguments', 'clock', 'collections', 'core', 'data_model', 'large', 'login', 'overload', 'package', 'table', 'tls', 'watch',
                'zone']
  test('unit python ' + name.replace('_', ' '), python, args: files(name + '_test.py'),
    env: {'VERSION': meson.project_version()}, suite: ['unit', 'python'], timeout: 300)
endforeach
