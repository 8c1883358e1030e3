project('llhttp', 'c', version: '9.2.1', meson_version: '>=1.0.0', default_options: ['warning_level=0', 'werror=false'])

llhttp_lib = static_library('llhttp', 'src/api.c', 'src/http.c', 'src/llhttp.c',
  include_directories: 'include', override_options: 'unity=off')
llhttp_dep = declare_dependency(link_with: llhttp_lib, include_directories: 'include')
