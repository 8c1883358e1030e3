tool_args = '-DSTARLING_VERSION="@0@"'.format(meson.project_version())

# Only what is included in quotes is looked for here: beside C++'s <compare>, there is a program of that name.
tools_include = declare_dependency(compile_args: '-iquote' + meson.current_source_dir())

version = static_library('version', 'version.cpp', cpp_args: tool_args, implicit_include_directories: false)

kvnode = executable('kvnode', 'kvnode.cpp', cpp_args: tool_args, dependencies: [jemalloc, runtime, cli11, fmt],
  implicit_include_directories: false,
  install: true)

if not get_option('tools')
  kvcli = []
  kvbench = []
  kvcheck = []
  subdir_done()
endif

fs = import('fs')
completion_scripts = configure_file(input: 'cli/completion/completion_scripts.cpp.in', output: 'completion_scripts.cpp',
  configuration: {
    'bash': fs.read('cli/completion/kvcli.bash'),
    'zsh': fs.read('cli/completion/kvcli.zsh'),
    'fish': fs.read('cli/completion/kvcli.fish'),
  })
kvcli = executable('kvcli', completion_scripts,
  'cli/atomic/atomic_commands.cpp', 'cli/atomic/guarded_process.cpp',
  'cli/atomic/descendants.cpp', 'cli/atomic/guard.cpp', 'cli/atomic/signal_stop.cpp',
  'cli/atomic/lock_command.cpp', 'cli/data/bucket_commands.cpp', 'cli/data/expiry.cpp', 'cli/data/other_kind.cpp', 'cli/data/prefix_commands.cpp',
  'cli/data/item_commands.cpp', 'cli/data/listing.cpp',
  'cli/agreement.cpp', 'cli/data/download_file.cpp', 'cli/parsing/as_typed.cpp', 'cli/parsing/repeated_flags.cpp',
  'cli/backup/backup_commands.cpp', 'cli/backup/restore_command.cpp', 'cli/backup/console.cpp', 'cli/backup/export_commands.cpp', 'cli/data/upload_commands.cpp',
  'cli/backup/key_flags.cpp', 'cli/backup/redis_import_command.cpp', 'cli/cluster/reclaim_command.cpp',
  'cli/data/batch_commands.cpp', 'cli/cluster/change_commands.cpp', 'cli/cluster/change_words.cpp',
  'cli/cluster/can_stop_command.cpp', 'cli/cluster/client_addresses.cpp', 'cli/cluster/reconcile_command.cpp',
  'cli/cluster/cluster_commands.cpp', 'cli/cluster/cluster_grammar.cpp', 'cli/completion/completion.cpp', 'cli/data/data_commands.cpp',
  'cli/exit_code.cpp', 'cli/parsing/grammar.cpp', 'cli/completion/known_names.cpp',
  'cli/data/large_values.cpp', 'cli/main.cpp', 'cli/parsing/suggestions.cpp', 'cli/cluster/member_words.cpp',
  'cli/output.cpp', 'cli/cluster/peer_names.cpp', 'cli/completion/position.cpp', 'cli/shell/prompt.cpp', 'cli/parsing/run_line.cpp', 'cli/data/trace_format.cpp',
  'cli/progress.cpp', 'cli/cluster/repair_commands.cpp', 'cli/text/pair_reader.cpp', 'cli/session.cpp', 'cli/shell/shell.cpp',
  'cli/shell/shell_words.cpp', 'cli/data/sibling_commands.cpp',
  'cli/state_directory.cpp', 'cli/cluster/status_command.cpp', 'cli/data/transfer_progress.cpp', 'cli/data/upload_checkpoint.cpp',
  'cli/cluster/upgrade_command.cpp', 'cli/security/grant_words.cpp', 'cli/security/key_commands.cpp',
  'cli/security/ca_command.cpp', 'cli/security/cluster_hosts.cpp',
  'cli/security/policy_report.cpp', 'cli/security/security_grammar.cpp', 'cli/security/security_status.cpp',
  'cli/security/token_commands.cpp', 'cli/security/token_times.cpp', 'cli/security/user_commands.cpp',
  'cli/parsing/usage_errors.cpp', 'cli/cluster/watch.cpp', 'common_flags.cpp', 'interrupt.cpp',
  'plain_help.cpp',
  implicit_include_directories: false,
  link_with: version,
  # It mostly parses flags and prints answers. That compiles a quarter faster at -O1; its libraries keep their level.
  override_options: get_option('optimization') == '2' ? ['optimization=1'] : [],
  dependencies: [tools_include, backup, cli11, fmt, libedit, nlohmann_json],
  install: true)

kvsim = executable('kvsim',
  'kvsim/flags.cpp', 'kvsim/last_words.cpp', 'kvsim/main.cpp', 'kvsim/minimize.cpp', 'kvsim/plan.cpp',
  'kvsim/progress.cpp', 'kvsim/report.cpp', 'kvsim/scale.cpp', 'kvsim/seeds.cpp', 'kvsim/smallest.cpp', 'kvsim/totals.cpp',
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
  'bench/flags.cpp', 'bench/histogram.cpp', 'bench/keys.cpp', 'bench/lanes.cpp', 'bench/ledger.cpp', 'bench/main.cpp',
  'bench/rate_timer.cpp', 'bench/mix.cpp', 'bench/prepare.cpp', 'bench/process_cpu.cpp', 'bench/report.cpp',
  'bench/ranges.cpp', 'bench/run.cpp', 'bench/stretches.cpp', 'bench/values.cpp', 'common_flags.cpp', 'floor.cpp', 'forget.cpp', 'interrupt.cpp',
  'plain_help.cpp',
  implicit_include_directories: false,
  link_with: version,
  dependencies: [tools_include, client, storage, cli11, fmt, nlohmann_json],
  install: true)

# What tools/compare loads the others with.
otherbench = executable('otherbench',
  'otherbench/etcd.cpp', 'otherbench/keys.cpp', 'otherbench/load.cpp', 'otherbench/main.cpp', 'otherbench/redis.cpp',
  'otherbench/socket.cpp', 'bench/histogram.cpp', 'bench/keys.cpp', 'bench/rate_timer.cpp', 'bench/process_cpu.cpp',
  'bench/mix.cpp', 'bench/ranges.cpp', 'bench/stretches.cpp', 'common_flags.cpp', 'plain_help.cpp',
  implicit_include_directories: false,
  dependencies: [tools_include, client, cli11, fmt, nlohmann_json])

# Where each shell looks for what completes a program's words.
share = get_option('datadir')
install_data('cli/completion/kvcli.bash', rename: 'kvcli', install_dir: share / 'bash-completion/completions')
install_data('cli/completion/kvcli.zsh', rename: '_kvcli', install_dir: share / 'zsh/site-functions')
install_data('cli/completion/kvcli.fish', install_dir: share / 'fish/vendor_completions.d')

# kvchaos runs from a folder of its own, because Python looks beside a script for what that imports.
kvchaos = find_program('kvchaos')
install_data('kvchaos', install_dir: share / 'starling', install_mode: 'rwxr-xr-x')
caches = ['__pycache__']
foreach package : ['drivers', 'faults', 'lab', 'report', 'trial', 'workloads']
  caches += package / '__pycache__'
endforeach
foreach package : ['chaos', '../src/python/starling']
  install_subdir(package, install_dir: share / 'starling', exclude_directories: caches)
endforeach
to_prefix = ''
foreach _ : get_option('bindir').split('/')
  to_prefix = to_prefix / '..'
endforeach
install_symlink('kvchaos', install_dir: get_option('bindir'), pointing_to: to_prefix / share / 'starling/kvchaos')
