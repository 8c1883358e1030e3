src_include = include_directories('.')

# The client library takes what it needs of the other rooms.
if not programs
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

# In the order of the arrows: a room sees only those above it here. tests/lint keeps it so.
subdir('base')
subdir('security')
subdir('causal')
subdir('ring')
subdir('storage')
subdir('wire')
subdir('port')
subdir('links')
subdir('membership')
subdir('topology')
subdir('atomic')
subdir('coordinator')
subdir('replica')
subdir('handoff')
subdir('transfer')
subdir('repair')
subdir('recovery')
subdir('node')
subdir('gateway')
subdir('names')
subdir('backup/core')
subdir('sim')
subdir('runtime')
subdir('client')
subdir('text')
subdir('backup')
