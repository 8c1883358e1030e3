project('liburing', 'c', version: '2.9', meson_version: '>=1.0.0', default_options: ['warning_level=0', 'werror=false'])

# Generates the headers that depend on the kernel's. The script calls make.
find_program('make')
run_command('sh', 'configure', '--use-libc', check: true)
liburing_lib = static_library('uring', 'src/queue.c', 'src/register.c', 'src/setup.c', 'src/syscall.c', 'src/version.c',
  c_args: ['-D_GNU_SOURCE', '-DLIBURING_INTERNAL', '-include', 'config-host.h'],
  include_directories: 'src/include', override_options: 'unity=off')
liburing_dep = declare_dependency(link_with: liburing_lib, include_directories: 'src/include')
