# A test's suites say when it runs (tools/test, tests/runner): it is in the first tier unless it has `deep` or `prerelease`,
# and `tools/test MODULE` runs those that have the module's name.

# Debian's own Python first: that is the one which has python3-msgpack.
python = find_program('/usr/bin/python3', 'python3')

# src/doctest's own main lives in support/.
test_main_lib = static_library('test_main', 'support/main.cpp', dependencies: doctest)
# Gold links in a fraction of the time, and there are forty programs.
quickly_linked = declare_dependency(link_args: cpp.get_supported_link_arguments('-fuse-ld=gold'))
# With fast asserts each CHECK compiles to one call.
optimised_test_main = declare_dependency(link_with: test_main_lib, dependencies: [doctest, quickly_linked],
  compile_args: '-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS',
  include_directories: include_directories('.'))

# What the tests call is optimised. Their own files are not, which saves 30 % of their compiler's time, but for programs that
# calculate for long (`optimised_test_main`). GCC's precompiled header was made with these two macros (src/meson.build).
unoptimised = declare_dependency(
  compile_args: cpp.get_id() == 'gcc' and get_option('optimization') in ['1', '2', '3'] ?
    ['-O0', '-D__OPTIMIZE__=1', '-U__NO_INLINE__', '-ffold-simple-inlines', implied_by_o2] : [])
test_main = declare_dependency(dependencies: [optimised_test_main, unoptimised])

# kvnode on the simulator's core, for testing kvchaos. It takes objects, because libraries would bring the product's core.
node_objects = []
foreach target : [kvnode, runtime_lib, runtime_settings_lib, packets_lib, socket_calls_lib, security_lib,
    os_lib, storage_conversion_lib, site_calls_lib, client_lib]
  node_objects += target.extract_all_objects(recursive: false)
endforeach
kvnode_planted = executable('kvnode-planted', 'support/plant_from_environment.cpp', '../src/sim/mutants.cpp',
  objects: node_objects, link_with: planted_core_lib, include_directories: src_include, cpp_args: planted_args,
  dependencies: [lzf, lua_dependencies, core_headers, fmt, jemalloc, liburing, libuv, llhttp.partial_dependency(link_args: true), openssl,
    quickly_linked, spdlog, sqlite, threads, tomlplusplus])

subdir('lint')
subdir('contract')
subdir('unit')
subdir('golden')
subdir('conformance')
subdir('papers')
subdir('scenarios')
subdir('fuzz')
subdir('system')
subdir('released')
