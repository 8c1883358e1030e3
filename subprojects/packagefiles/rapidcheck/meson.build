project('rapidcheck', 'cpp', version: '0', meson_version: '>=1.0.0', default_options: ['warning_level=0', 'werror=false'])

sources = run_command('find', 'src', '-name', '*.cpp', check: true).stdout().strip().split('\n')
rapidcheck_lib = static_library('rapidcheck', sources, include_directories: 'include', override_options: 'unity=off')
rapidcheck_dep = declare_dependency(link_with: rapidcheck_lib, include_directories: 'include')
