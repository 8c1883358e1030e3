# One program for each room's tests, so that a change rebuilds and reruns little.
# src/doctest's own main lives in support/.
test_main_lib = static_library('test_main', 'support/main.cpp', dependencies: doctest)
# Gold links in a fraction of the time, and there are sixty programs.
quickly_linked = declare_dependency(link_args: cpp.get_supported_link_arguments('-fuse-ld=gold'))
optimised_test_main = declare_dependency(link_with: test_main_lib, dependencies: [doctest, quickly_linked],
  include_directories: include_directories('.'))

# What the tests call is optimised. Their own files are not, which saves 30 % of their compiler's time, but for programs that
# calculate for long (`optimised_test_main`). GCC's precompiled header was made with these two macros (src/meson.build).
unoptimised = declare_dependency(
  compile_args: cpp.get_id() == 'gcc' and get_option('optimization') in ['1', '2', '3'] ?
    ['-O0', '-D__OPTIMIZE__=1', '-U__NO_INLINE__', cpp.get_supported_arguments('-ffold-simple-inlines')] : [])
test_main = declare_dependency(dependencies: [optimised_test_main, unoptimised])

subdir('unit')
subdir('golden')
subdir('conformance')
subdir('papers')
subdir('contract')
subdir('scenarios')
subdir('fuzz')
subdir('lint')
subdir('system')
subdir('released')
