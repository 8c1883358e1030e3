src_include = include_directories('.')

# The client library takes what it needs of the other rooms.
if not programs
  subdir('format')
  subdir('os')
  subdir('security')
  subdir('client')
  subdir_done()
endif

# The headers that nearly every file includes are compiled once: that saves a third of the compiler's time. Meson's own
# precompiled headers are one for each target, so a library of nothing makes this one, and a link puts it where all look.
# Clang's has what the core's rooms say to each other besides. Its builds, of the fuzzers above all, are made from nothing.
nothing = configure_file(output: 'nothing.cpp', command: 'true', capture: true)
with_rooms = cpp.get_id() == 'clang'
common_headers_lib = static_library('common_headers', nothing,
  cpp_pch: with_rooms ? 'precompiled/rooms/common.h' : 'precompiled/common.h',
  include_directories: with_rooms ? src_include : [], dependencies: with_rooms ? [fmt, roaring, sodium, xxhash] : [fmt, roaring])
common_headers = custom_target('common_headers', input: ['precompiled/common.h', common_headers_lib],
  output: 'common_headers.h', command: [find_program('precompiled/link'), '@INPUT@', '@OUTPUT@'])
common = declare_dependency(sources: common_headers, compile_args: '-includesrc/common_headers.h')
# What -O2 implies on x86. Code that is optimised less must name it, or GCC refuses the precompiled header.
implied_by_o2 = []
if cpp.get_id() == 'gcc' and get_option('optimization') in ['2', '3']
  implied_by_o2 = cpp.get_supported_arguments('-munroll-only-small-loops', '-mvzeroupper')
endif

# In the order of the arrows: a room sees only those above it here. tests/lint keeps it so.
subdir('base')
subdir('format')
subdir('os')
subdir('security')
subdir('causal')
subdir('ring')
subdir('storage')
subdir('wire')
subdir('redis')
subdir('port')
subdir('transport')
subdir('flow')
subdir('membership')
subdir('topology')
subdir('atomic')
subdir('coordinator')
subdir('replica')
subdir('handoff')
subdir('transfer')
subdir('repair')
subdir('recovery')

# These ten modules form one library. Every unit that sends a message spends seconds on the templates of port's
# variants, so a unity build compiles them as three units instead of eighteen.
request_protocols_sound = static_library('request_protocols_sound',
  flow_sources, atomic_sources, coordinator_sources, replica_sources,
  build_by_default: false, dependencies: [port, fmt])
cluster_protocols_sound = static_library('cluster_protocols_sound',
  membership_sources, topology_sources, handoff_sources, transfer_sources, repair_sources,
  build_by_default: false, dependencies: [port, fmt])
protocols_planted = [flow_planted, membership_planted, topology_planted, coordinator_planted, atomic_planted, replica_planted,
  handoff_planted, transfer_planted, repair_planted, recovery_planted]
protocols_lib = static_library('protocols', protocols_planted,
  objects: [request_protocols_sound.extract_all_objects(recursive: false),
    cluster_protocols_sound.extract_all_objects(recursive: false)],
  dependencies: [port, fmt])
protocols = declare_dependency(link_with: protocols_lib, dependencies: [port, redis, fmt])

subdir('expiry')
subdir('health')
subdir('erasure')
subdir('admin')
subdir('feed')
subdir('sites')
subdir('node')
subdir('gateway')
subdir('backup/core')
subdir('sim')
subdir('client')
subdir('runtime')
subdir('backup')
