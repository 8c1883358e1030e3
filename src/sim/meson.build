subdir('check')
subdir('vfs')

# The core as the simulator runs it: everybody's objects, but the files that can hold a planted bug
# are compiled once more, with the switch (base/planted.hpp). One archive of objects, which drags in
# no room's own library, so that no program ever has both.
planted_args = '-DSTARLING_PLANTED_BUGS'
core_headers = [node.partial_dependency(includes: true), roaring, sodium, xxhash, zstd, common]
sim_include = [src_include, public_include]
core_objects = []
foreach room : hash_libs + [
    base_lib, format_lib, ring_lib, wire_lib, port_lib, node_sound, gateway_core_lib, gateway_redis_lib, backup_core_lib,
    redis_format_lib, redis_lua_lib, redis_lib,
    causal_sound, storage_sound, links_sound, request_protocols_sound, cluster_protocols_sound]
  core_objects += room.extract_all_objects(recursive: false)
endforeach
planted_core_lib = static_library('planted_core',
  causal_planted, storage_planted, links_planted, protocols_planted, node_planted,
  objects: core_objects,
  include_directories: src_include, cpp_args: planted_args, dependencies: [fmt] + core_headers)

sim_lib = static_library('sim',
  'agenda.cpp', 'archivist.cpp', 'apart.cpp', 'availability.cpp', 'clients.cpp', 'clock.cpp', 'conditions.cpp', 'directory.cpp', 'disk.cpp',
  'atomic_clients.cpp', 'atomic_workload.cpp', 'backup_client.cpp', 'collection_clients.cpp', 'connection.cpp', 'damage_faults.cpp', 'deliveries.cpp', 'expiry_clients.cpp', 'file_clients.cpp',
  'dump.cpp', 'fault.cpp', 'fault_kinds.cpp', 'faults.cpp', 'host.cpp',
  'ledger.cpp', 'lost_votes.cpp', 'machine_faults.cpp', 'maintenance.cpp', 'moves.cpp', 'mutants.cpp', 'network.cpp', 'network_faults.cpp', 'orders.cpp',
  'orchestrator.cpp', 'scaling.cpp',
  'open_load.cpp', 'pipeline_clients.cpp', 'pressure.cpp', 'recovery.cpp', 'redis_client.cpp', 'removed_users.cpp', 'rings.cpp', 'setting.cpp', 'settling.cpp', 'tcp.cpp', 'trace.cpp', 'trial.cpp', 'user_admins.cpp', 'workload.cpp', 'world.cpp',
  include_directories: sim_include, cpp_args: planted_args, dependencies: [fmt] + core_headers)
sim = declare_dependency(link_with: [sim_lib, sim_check_lib, planted_core_lib], include_directories: sim_include,
  compile_args: planted_args, dependencies: core_headers + [fmt, sim_vfs, sqlite, lzf] + lua_dependencies)
