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
    base_lib, format_lib, lease_lib, ring_lib, wire_lib, port_lib, node_sound, sites_sound, gateway_core_sound, gateway_lib, gateway_redis_lib, backup_core_sound,
    redis_format_lib, redis_lua_lib, redis_lib,
    causal_sound, storage_sound, transport_sound, request_protocols_sound, cluster_protocols_sound]
  core_objects += room.extract_all_objects(recursive: false)
endforeach
if is_variable('llhttp_lib')
  core_objects += llhttp_lib.extract_all_objects(recursive: false)
  core_headers += llhttp.partial_dependency(includes: true)
else
  core_headers += llhttp
endif
planted_core_lib = static_library('planted_core',
  causal_planted, storage_planted, transport_planted, protocols_planted, node_planted, gateway_planted,
  backup_core_planted,
  objects: core_objects,
  include_directories: sim_include, cpp_args: [planted_args, callback_args], dependencies: [fmt] + core_headers)

sim_lib = static_library('sim',
  'apart.cpp', 'dump.cpp', 'mutants.cpp', 'pressure.cpp', 'recovery.cpp', 'scaling.cpp', 'setting.cpp', 'settling.cpp',
  'trial.cpp', 'trial_cluster.cpp', 'cluster_run.cpp', 'link_run.cpp', 'sites_setting.cpp', 'young_size.cpp',
  'erasure_check.cpp', 'workloads/marked_data.cpp', 'faults/age.cpp', 'workloads/whole_backups.cpp',
  'faults/site_faults.cpp', 'monitors/journal.cpp', 'workloads/home_clients.cpp', 'world/linked_worlds.cpp', 'world/wan.cpp',
  'faults/damage_faults.cpp', 'faults/fault_kinds.cpp', 'faults/faults.cpp', 'faults/machine_faults.cpp',
  'faults/network_faults.cpp', 'faults/orders.cpp',
  'explore/explorer.cpp', 'explore/small_cluster.cpp',
  'model/fault.cpp', 'model/fault_spec.cpp',
  'monitors/availability.cpp', 'monitors/conditions.cpp', 'monitors/deliveries.cpp', 'monitors/ledger.cpp',
  'monitors/link_paths.cpp', 'monitors/moves.cpp',
  'workloads/archivist.cpp', 'workloads/atomic_clients.cpp', 'workloads/atomic_workload.cpp',
  'workloads/backup_client.cpp', 'workloads/clients.cpp', 'workloads/collection_clients.cpp',
  'workloads/expiry_clients.cpp', 'workloads/file_clients.cpp', 'workloads/lost_votes.cpp', 'workloads/maintenance.cpp',
  'workloads/feed_reader.cpp', 'workloads/fetch_clients.cpp', 'workloads/http_client.cpp',
  'workloads/open_load.cpp', 'workloads/orchestrator.cpp', 'workloads/pipeline_clients.cpp',
  'workloads/redis_client.cpp', 'workloads/removed_users.cpp', 'workloads/user_admins.cpp', 'workloads/workload.cpp',
  'world/agenda.cpp', 'world/clock.cpp', 'world/connection.cpp', 'world/directory.cpp', 'world/disk.cpp',
  'world/host.cpp', 'world/network.cpp', 'world/rings.cpp', 'world/tcp.cpp', 'world/trace.cpp', 'world/world.cpp',
  include_directories: sim_include, cpp_args: planted_args, dependencies: [fmt] + core_headers)
sim = declare_dependency(link_with: [sim_lib, sim_check_lib, planted_core_lib], include_directories: sim_include,
  compile_args: planted_args, dependencies: core_headers + [fmt, sim_vfs, sqlite, lzf] + lua_dependencies)
