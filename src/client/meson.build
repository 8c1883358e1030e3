client_sources = files(
  'administration.cpp', 'atomic.cpp', 'background.cpp', 'backup.cpp', 'batch.cpp', 'bulk.cpp', 'call_pool.cpp',
  'client.cpp', 'cluster_view.cpp', 'connection.cpp', 'credentials.cpp', 'dispatcher.cpp', 'endpoint.cpp', 'error.cpp',
  'forks.cpp', 'large.cpp', 'lock.cpp', 'loop.cpp', 'request.cpp', 'resolver.cpp', 'retry.cpp', 'router.cpp',
  'collection.cpp', 'feed.cpp', 'links.cpp', 'sort_key.cpp', 'update.cpp', 'upload.cpp', 'watch.cpp', 'window.cpp')
if programs
  # With the look-up of names, so that a program needs no library of that room.
  client_lib = static_library('client', client_sources,
    objects: os_lib.extract_all_objects(recursive: false),
    include_directories: [src_include, public_include],
    dependencies: [format, os, security, libuv, threads])
  client = declare_dependency(link_with: client_lib, include_directories: [src_include, public_include],
    dependencies: [format, os, security, libuv, threads])
endif

# What programs link with that are built elsewhere: this room, and all that it needs of others. CMakeLists.txt has the
# same files. Clang's sanitizers leave names open that a shared library may not.
starling_lib = []
if not get_option('fuzzers')
  exported = meson.current_source_dir() / 'exported.map'
  release = meson.project_version().split('.')
  library = library('starling',
    security_client_sources, '../base/base64.cpp', '../base/crc32.cpp',
    '../base/ensure.cpp', '../base/error.cpp', '../base/hash.cpp', '../base/host_port.cpp', '../base/ids.cpp',
    '../base/duration_text.cpp', '../base/random.cpp', os_sources, msgpack_sources,
    programs ? [] : client_sources,
    objects: programs ? client_lib.extract_all_objects(recursive: false) : [],
    override_options: ['unity=on', 'unity_size=100'],  # a third of the compiler's time
    cpp_args: meson.is_subproject() ? '-w' : [],  # whatever the warnings of the project around it are
    include_directories: [src_include, public_include], dependencies: [libuv, msgpack, openssl, xxhash, threads],
    link_args: '-Wl,--version-script=' + exported, link_depends: exported,
    version: meson.project_version(), soversion: release[0] + '.' + release[1], install: true)
  kind = get_option('default_library')
  starling_lib = kind == 'both' ? [library.get_shared_lib(), library.get_static_lib()] : library
  meson.override_dependency('starling', declare_dependency(link_with: library, include_directories: public_include))
  install_subdir('../../include/starling', install_dir: get_option('includedir'))

  # What the static library leaves to the program. A libuv that is built here is a part of it.
  needed = ['-lssl', '-lcrypto'] + (libuv.type_name() == 'pkgconfig' ? ['-luv', '-pthread', '-ldl', '-lrt'] : [])
  import('pkgconfig').generate(name: 'starling', description: 'The client library of the Starling key-value store',
    libraries: ['-L${libdir}', '-lstarling', kind == 'static' ? needed : []],
    libraries_private: kind == 'static' ? [] : needed)

  package_dir = get_option('libdir') / 'cmake/starling'
  to_prefix = ''
  foreach folder : package_dir.split('/')
    to_prefix = '..' / to_prefix
  endforeach
  package = {
    'to_prefix': to_prefix, 'libdir': get_option('libdir'), 'includedir': get_option('includedir'),
    'needed': ';'.join(needed), 'version': meson.project_version(),
  }
  foreach file : ['starling-config.cmake', 'starling-config-version.cmake']
    configure_file(input: file + '.in', output: file, configuration: package, install_dir: package_dir,
      install_tag: 'devel')
  endforeach
endif
