project('starling', 'cpp',
  version: '0.7.0',
  license: 'MIT',
  meson_version: '>=1.0.0',
  default_options: [
    'cpp_std=none', 'warning_level=2', 'buildtype=debugoptimized',
    'b_ndebug=false', 'default_library=both',
  ])

# Without them there is the client library alone, which is all that a project around this one gets.
programs = get_option('server') and not meson.is_subproject()

cpp = meson.get_compiler('cpp')
compiler_minimum = {'gcc': '16', 'clang': '22'}.get(cpp.get_id(), '0')
if cpp.version().version_compare('<' + compiler_minimum)
  error('Starling needs GCC 16 or clang 22, and this is @0@ @1@. Set CXX to a newer compiler.'.format(cpp.get_id(), cpp.version()))
endif
# Meson 1.0 does not know the name c++23; both compilers do.
add_project_arguments('-std=c++23', '-DMSGPACK_NO_BOOST', language: 'cpp')
# A libstdc++ that was built for an old glibc, like that of conda-forge, would time its waits by the wall clock.
if cpp.has_function('pthread_cond_clockwait')
  add_project_arguments('-D_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1', language: 'cpp')
endif
# Clang would take Debian's standard library, which is older.
if cpp.get_id() == 'clang'
  libgcc = run_command('g++', '-print-libgcc-file-name', check: true).stdout().strip()
  gcc_directory = '--gcc-install-dir=' + import('fs').parent(libgcc)
  add_project_arguments(gcc_directory, language: 'cpp')
  add_project_link_arguments(gcc_directory, language: 'cpp')
endif
# -g1: lines and names in a backtrace and a profile, at three quarters of the compiler's time.
# -fPIC: for programs too, so that one precompiled header fits everything (src/meson.build); ccache wants to see its text.
# -fno-semantic-interposition: with -fPIC alone GCC inlines no function that another file can call.
if programs
  add_project_arguments('-g1', '-fPIC', '-fno-semantic-interposition',
    cpp.get_supported_arguments('-fpch-preprocess'), language: 'cpp')
  # Objects do not contain the checkout's path, so that ccache can share them between checkouts (tools/compile).
  add_project_arguments('-ffile-prefix-map=@0@=.'.format(meson.project_build_root()), language: 'cpp')
endif
# GCC collects its garbage only above 1 GiB, which saves a tenth of its time.
if programs and cpp.get_id() == 'gcc'
  add_project_arguments('--param=ggc-min-heapsize=1048576', language: 'cpp')
endif
# Files that are compiled together see each other's constants: there it is no fault that a local name is one of those.
shadow = get_option('unity') == 'on' ? '-Wshadow=local' : '-Wshadow'
add_project_arguments(cpp.get_supported_arguments(shadow, '-Wnon-virtual-dtor', '-Wno-missing-field-initializers'),
  language: 'cpp')
# Debian's hardening flags. The sanitizers check more, and FORTIFY would hide calls from them.
sanitized = get_option('fuzzers') or get_option('b_sanitize') != 'none'
if not sanitized
  add_project_arguments(cpp.get_supported_arguments('-fstack-protector-strong', '-fstack-clash-protection', '-fcf-protection'),
    '-Wformat', '-Werror=format-security', language: 'cpp')
  add_project_link_arguments(cpp.get_supported_link_arguments('-Wl,-z,relro', '-Wl,-z,now'), language: 'cpp')
  # It needs the optimiser, and the compiler or a packager may have chosen a level already.
  if get_option('optimization') != '0' and cpp.get_define('_FORTIFY_SOURCE', args: '-O2') == ''
    add_project_arguments('-D_FORTIFY_SOURCE=2', language: 'cpp')
  endif
endif
if get_option('fuzzers')
  sanitizers = ['-fsanitize=address,undefined', '-fno-sanitize-recover=undefined']
  add_project_arguments('-fsanitize=fuzzer-no-link', sanitizers, language: 'cpp')
  add_project_link_arguments(sanitizers, language: 'cpp')
  # The unoptimised build is for tests and short runs. Its fuzzers follow edge counters only: the other kinds of coverage
  # take a quarter of the compiler's time, and slow down every test.
  if get_option('optimization') == '0'
    add_project_arguments('-fno-sanitize-coverage=trace-cmp,pc-table,stack-depth,indirect-calls', language: 'cpp')
  endif
endif

# Every library comes from the system where it has one, else from a wrap in subprojects/.
# They count as system headers, so their warnings are not ours.
libuv = dependency('libuv', include_type: 'system')
# No wrap: OpenSSL has a build system of its own, and should get the system's security updates.
openssl = dependency('openssl', version: '>=3.0.0', include_type: 'system')
xxhash = dependency('libxxhash', include_type: 'system')
# -pthread defines a macro that no header of today reads, but which keeps GCC from using the precompiled header. Clang
# wants the flag itself to be the same everywhere, and instantiates the header's templates once if it is told to.
threads = dependency('threads')
if programs and cpp.get_id() == 'gcc'
  threads = declare_dependency(dependencies: threads, compile_args: '-U_REENTRANT')
elif programs
  add_project_arguments('-pthread', cpp.get_supported_arguments('-fpch-instantiate-templates'), language: 'cpp')
endif
# msgpack-cxx has no .pc file on Debian 12, and dependency('msgpack') would find the C library.
if cpp.has_header('msgpack.hpp', args: '-DMSGPACK_NO_BOOST')
  msgpack = declare_dependency()
else
  msgpack = dependency('msgpack-cxx', fallback: ['msgpackc-cxx'], include_type: 'system')
endif

if programs
  fmt = dependency('fmt', include_type: 'system')
  nlohmann_json = dependency('nlohmann_json', include_type: 'system')
  roaring = dependency('roaring', fallback: ['croaring', 'roaring_dep'], include_type: 'system')
  liburing = dependency('liburing', include_type: 'system')
  # Lua compiled as C++, so that its errors run destructors. Lua, BitOp and liblzf have no wraps.
  lua = dependency('lua5.1-c++', include_type: 'system')
  lua_bitop = cpp.find_library('lua5.1-bitop')  # its .pc file would add the C build of Lua
  lzf = dependency('liblzf', include_type: 'system')
  sodium = dependency('libsodium', include_type: 'system')
  spdlog = dependency('spdlog', include_type: 'system')
  sqlite = dependency('sqlite3', include_type: 'system')
  tomlplusplus = dependency('tomlplusplus', include_type: 'system')
  zlib = dependency('zlib', include_type: 'system')
  zstd = dependency('libzstd', include_type: 'system')
  cli11 = dependency('CLI11', include_type: 'system')
  # The loop and the disk thread free what the other has allocated, which the C library's allocator does slowly.
  jemalloc = dependency('jemalloc', required: get_option('jemalloc').disable_auto_if(sanitized))
  if get_option('tools')
    libedit = dependency('libedit', include_type: 'system')
  endif
  # CRoaring moved its classes into a namespace after 0.2.
  if cpp.compiles('#include <roaring/roaring.hh>\nRoaring bitmap;', dependencies: roaring, args: '-std=c++23')
    add_project_arguments('-DSTARLING_ROARING_GLOBAL', language: 'cpp')
  endif
endif

subdir('include')
subdir('src')
if programs
  subdir('tools')
  subdir('docs/man')
  subdir('configs')
  subdir('docs')
endif
if programs and get_option('tools') and get_option('tests')
  doctest = dependency('doctest', include_type: 'system')
  rapidcheck = cpp.find_library('rapidcheck', required: false)  # Debian has no .pc file for it
  if not rapidcheck.found()
    rapidcheck = dependency('rapidcheck', include_type: 'system')
  endif
  subdir('tests')
endif
