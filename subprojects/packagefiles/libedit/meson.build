project('libedit', 'c', version: '3.1', meson_version: '>=1.0.0', default_options: ['warning_level=0', 'werror=false'])

# Its own build generates several headers, so it runs as it is, while Meson configures.
curses = dependency('curses')
make = find_program('make')
if not import('fs').exists('src/Makefile')
  run_command('sh', 'configure', '--disable-shared', '--with-pic', check: true)
endif
run_command(make, '-C', 'src', check: true)
libedit_lib = meson.get_compiler('c').find_library('edit', dirs: meson.current_source_dir() / 'src/.libs', static: true)
libedit_dep = declare_dependency(dependencies: [libedit_lib, curses], include_directories: 'src')
