# Apart, because the client library takes nothing else.
msgpack_sources = files('msgpack_reader.cpp', 'msgpack_scan.cpp')
if programs
  # In one unit with its callbacks, GCC would inline less of the code for keys, which every request runs.
  lease_lib = static_library('lease', 'large/lease.cpp', dependencies: [base, msgpack, fmt])
  format_lib = static_library('format', msgpack_sources,
    'backup_formats.cpp', 'envelope.cpp', 'key.cpp', 'receipts.cpp',
    'large/checksum.cpp', 'large/chunks.cpp', 'large/content.cpp', 'large/entry.cpp', 'large/index.cpp',
    'large/upload_id.cpp',
    dependencies: [base, msgpack, fmt])
  format = declare_dependency(link_with: [lease_lib, format_lib], dependencies: [base, msgpack, fmt])
endif
