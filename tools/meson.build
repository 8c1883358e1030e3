# Each program has a folder, but all are declared here: subdir('kvcli') would create the directory build/tools/kvcli,
# which is the program's path.

tool_args = '-DSTARLING_VERSION="@0@"'.format(meson.project_version())

# Only what is included in quotes is looked for here: beside C++'s <compare>, there is a program of that name.
tools_include = declare_dependency(compile_args: '-iquote' + meson.current_source_dir())

version = static_library('version', 'common/version.cpp', cpp_args: tool_args, dependencies: tools_include,
  implicit_include_directories: false)

kvnode = executable('kvnode', 'kvnode/main.cpp', cpp_args: tool_args, dependencies: [jemalloc, runtime, cli11, fmt],
  implicit_include_directories: false,
  install: true)

if not get_option('tools')
  kvcli = []
  kvbench = []
  kvcheck = []
  subdir_done()
endif

# These are compiled in one unit with each program that uses them.
command_line_sources = files('common/common_flags.cpp', 'common/plain_help.cpp')
interrupt_sources = files('common/interrupt.cpp')
load_sources = files(
  'common/load/histogram.cpp', 'common/load/keys.cpp', 'common/load/mix.cpp', 'common/load/process_cpu.cpp',
  'common/load/ranges.cpp', 'common/load/rate_timer.cpp', 'common/load/stretches.cpp')

fs = import('fs')
completion_scripts = configure_file(input: 'kvcli/completion/completion_scripts.cpp.in', output: 'completion_scripts.cpp',
  configuration: {
    'bash': fs.read('kvcli/completion/kvcli.bash'),
    'zsh': fs.read('kvcli/completion/kvcli.zsh'),
    'fish': fs.read('kvcli/completion/kvcli.fish'),
  })
kvcli = executable('kvcli', completion_scripts,
  'kvcli/grammar.cpp', 'kvcli/main.cpp',
  'kvcli/backup/backup_commands.cpp', 'kvcli/backup/console.cpp', 'kvcli/backup/export_commands.cpp',
  'kvcli/backup/key_flags.cpp', 'kvcli/backup/redis_import_command.cpp', 'kvcli/backup/restore_command.cpp',
  'kvcli/cluster/can_stop_command.cpp', 'kvcli/cluster/change_commands.cpp', 'kvcli/cluster/change_words.cpp',
  'kvcli/cluster/client_addresses.cpp', 'kvcli/cluster/cluster_commands.cpp', 'kvcli/cluster/cluster_grammar.cpp',
  'kvcli/cluster/peer_names.cpp', 'kvcli/cluster/reclaim_command.cpp', 'kvcli/cluster/reconcile_command.cpp',
  'kvcli/cluster/repair_commands.cpp', 'kvcli/cluster/status_command.cpp', 'kvcli/cluster/upgrade_command.cpp',
  'kvcli/cluster/watch.cpp',
  'kvcli/sites/link_changes.cpp', 'kvcli/sites/link_checks.cpp', 'kvcli/sites/link_lists.cpp',
  'kvcli/sites/sites_grammar.cpp',
  'kvcli/completion/completion.cpp', 'kvcli/completion/known_names.cpp',
  'kvcli/data/atomic_commands.cpp', 'kvcli/data/batch_commands.cpp', 'kvcli/data/bucket_commands.cpp',
  'kvcli/data/data_commands.cpp', 'kvcli/data/download_file.cpp', 'kvcli/data/expiry.cpp',
  'kvcli/data/feed_read.cpp', 'kvcli/data/following.cpp',
  'kvcli/data/item_commands.cpp', 'kvcli/data/large_values.cpp', 'kvcli/data/listing.cpp', 'kvcli/data/other_kind.cpp',
  'kvcli/data/pair_reader.cpp', 'kvcli/data/prefix_commands.cpp', 'kvcli/data/sibling_commands.cpp',
  'kvcli/data/trace_format.cpp', 'kvcli/data/transfer_progress.cpp', 'kvcli/data/upload_checkpoint.cpp',
  'kvcli/data/upload_commands.cpp',
  'kvcli/lock/descendants.cpp', 'kvcli/lock/guard.cpp', 'kvcli/lock/guarded_process.cpp', 'kvcli/lock/lock_command.cpp',
  'kvcli/lock/signal_stop.cpp',
  'kvcli/output/agreement.cpp', 'kvcli/output/exit_code.cpp', 'kvcli/output/json_of.cpp', 'kvcli/output/member_words.cpp',
  'kvcli/output/output.cpp', 'kvcli/output/progress.cpp',
  'kvcli/parsing/as_typed.cpp', 'kvcli/parsing/grammar_builder.cpp', 'kvcli/parsing/position.cpp',
  'kvcli/parsing/repeated_flags.cpp', 'kvcli/parsing/run_line.cpp', 'kvcli/parsing/suggestions.cpp',
  'kvcli/parsing/usage_errors.cpp',
  'kvcli/security/ca_command.cpp', 'kvcli/security/cluster_hosts.cpp', 'kvcli/security/grant_words.cpp',
  'kvcli/security/key_commands.cpp', 'kvcli/security/policy_report.cpp', 'kvcli/security/security_grammar.cpp',
  'kvcli/security/security_status.cpp', 'kvcli/security/token_commands.cpp', 'kvcli/security/token_times.cpp',
  'kvcli/security/user_commands.cpp',
  'kvcli/session/session.cpp', 'kvcli/session/state_directory.cpp',
  'kvcli/shell/prompt.cpp', 'kvcli/shell/shell.cpp', 'kvcli/shell/shell_words.cpp',
  command_line_sources, interrupt_sources,
  implicit_include_directories: false,
  link_with: version,
  # It mostly parses flags and prints answers. That compiles a quarter faster at -O1; its libraries keep their level.
  override_options: get_option('optimization') == '2' ? ['optimization=1'] : [], cpp_args: implied_by_o2,
  dependencies: [tools_include, backup, cli11, fmt, libedit, nlohmann_json],
  install: true)

kvsim = executable('kvsim',
  'kvsim/flags.cpp', 'kvsim/last_words.cpp', 'kvsim/main.cpp', 'kvsim/minimize.cpp', 'kvsim/plan.cpp',
  'kvsim/progress.cpp', 'kvsim/report.cpp', 'kvsim/scale.cpp', 'kvsim/scenario.cpp', 'kvsim/seeds.cpp',
  'kvsim/smallest.cpp', 'kvsim/totals.cpp',
  implicit_include_directories: false,
  link_with: version,
  dependencies: [tools_include, sim, cli11, fmt, jemalloc, nlohmann_json, threads])

kvcheck = executable('kvcheck',
  'kvcheck/judgement.cpp', 'kvcheck/main.cpp', 'kvcheck/query_record.cpp', 'kvcheck/recording.cpp', 'kvcheck/service.cpp',
  implicit_include_directories: false,
  link_with: version,
  dependencies: [tools_include, sim_check, causal, cli11, fmt, nlohmann_json],
  install: true)

kvbench = executable('kvbench',
  'kvbench/flags.cpp', 'kvbench/floor.cpp', 'kvbench/forget.cpp', 'kvbench/lanes.cpp', 'kvbench/ledger.cpp',
  'kvbench/main.cpp', 'kvbench/prepare.cpp', 'kvbench/report.cpp', 'kvbench/run.cpp', 'kvbench/values.cpp',
  command_line_sources, interrupt_sources, load_sources,
  implicit_include_directories: false,
  link_with: version,
  dependencies: [tools_include, client, storage, cli11, fmt, nlohmann_json],
  install: true)

# What tools/compare loads the others with.
otherbench = executable('otherbench',
  'otherbench/etcd.cpp', 'otherbench/keys.cpp', 'otherbench/load.cpp', 'otherbench/main.cpp', 'otherbench/redis.cpp',
  'otherbench/socket.cpp',
  command_line_sources, load_sources,
  implicit_include_directories: false,
  dependencies: [tools_include, client, cli11, fmt, nlohmann_json])

# Where each shell looks for what completes a program's words.
share = get_option('datadir')
install_data('kvcli/completion/kvcli.bash', rename: 'kvcli', install_dir: share / 'bash-completion/completions')
install_data('kvcli/completion/kvcli.zsh', rename: '_kvcli', install_dir: share / 'zsh/site-functions')
install_data('kvcli/completion/kvcli.fish', install_dir: share / 'fish/vendor_completions.d')

# kvchaos runs from a folder of its own, because Python looks beside a script for what that imports.
kvchaos = find_program('kvchaos')
install_data('kvchaos', install_dir: share / 'starling', install_mode: 'rwxr-xr-x')
left_out = ['__pycache__', 'compare']
foreach package : ['drivers', 'faults', 'recipes', 'report', 'trial', 'workloads']
  left_out += package / '__pycache__'
endforeach
foreach package : ['python/lab', 'python/measure', 'python/chaos', '../src/python/starling']
  install_subdir(package, install_dir: share / 'starling', exclude_directories: left_out,
    exclude_files: ['backup_cost.py', 'pipelines.py', 'repair_table.py', 'training.py'])
endforeach
to_prefix = ''
foreach _ : get_option('bindir').split('/')
  to_prefix = to_prefix / '..'
endforeach
install_symlink('kvchaos', install_dir: get_option('bindir'), pointing_to: to_prefix / share / 'starling/kvchaos')
