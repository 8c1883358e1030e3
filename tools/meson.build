tool_args = '-DSTARLING_VERSION="@0@"'.format(meson.project_version())

# Only what is included in quotes is looked for here: beside C++'s <compare>, there is a program of that name.
tools_include = declare_dependency(compile_args: '-iquote' + meson.current_source_dir())

version = static_library('version', 'common/version.cpp', cpp_args: tool_args, implicit_include_directories: false)

kvnode = executable('kvnode', 'kvnode/main.cpp', cpp_args: tool_args, dependencies: [jemalloc, runtime, cli11, fmt],
  implicit_include_directories: false,
  install: true)

if not get_option('tools')
  kvcli = []
  kvbench = []
  kvcheck = []
  subdir_done()
endif

fs = import('fs')
completion_scripts = configure_file(input: 'kvcli/completion/completion_scripts.cpp.in', output: 'completion_scripts.cpp',
  configuration: {
    'bash': fs.read('kvcli/completion/kvcli.bash'),
    'zsh': fs.read('kvcli/completion/kvcli.zsh'),
    'fish': fs.read('kvcli/completion/kvcli.fish'),
  })
kvcli = executable('kvcli', completion_scripts,
  'kvcli/atomic/atomic_commands.cpp', 'kvcli/atomic/guarded_process.cpp',
  'kvcli/atomic/descendants.cpp', 'kvcli/atomic/guard.cpp', 'kvcli/atomic/signal_stop.cpp',
  'kvcli/atomic/lock_command.cpp', 'kvcli/data/bucket_commands.cpp', 'kvcli/data/expiry.cpp', 'kvcli/data/other_kind.cpp', 'kvcli/data/prefix_commands.cpp',
  'kvcli/data/item_commands.cpp', 'kvcli/data/listing.cpp',
  'kvcli/agreement.cpp', 'kvcli/data/download_file.cpp', 'kvcli/parsing/as_typed.cpp', 'kvcli/parsing/repeated_flags.cpp',
  'kvcli/backup/backup_commands.cpp', 'kvcli/backup/restore_command.cpp', 'kvcli/backup/console.cpp', 'kvcli/backup/export_commands.cpp', 'kvcli/data/upload_commands.cpp',
  'kvcli/backup/key_flags.cpp', 'kvcli/backup/redis_import_command.cpp', 'kvcli/cluster/reclaim_command.cpp',
  'kvcli/data/batch_commands.cpp', 'kvcli/cluster/change_commands.cpp', 'kvcli/cluster/change_words.cpp',
  'kvcli/cluster/can_stop_command.cpp', 'kvcli/cluster/client_addresses.cpp', 'kvcli/cluster/reconcile_command.cpp',
  'kvcli/cluster/cluster_commands.cpp', 'kvcli/cluster/cluster_grammar.cpp', 'kvcli/completion/completion.cpp', 'kvcli/data/data_commands.cpp',
  'kvcli/exit_code.cpp', 'kvcli/parsing/grammar.cpp', 'kvcli/completion/known_names.cpp',
  'kvcli/data/large_values.cpp', 'kvcli/main.cpp', 'kvcli/parsing/suggestions.cpp', 'kvcli/cluster/member_words.cpp',
  'kvcli/output.cpp', 'kvcli/cluster/peer_names.cpp', 'kvcli/completion/position.cpp', 'kvcli/shell/prompt.cpp', 'kvcli/parsing/run_line.cpp', 'kvcli/data/trace_format.cpp',
  'kvcli/progress.cpp', 'kvcli/cluster/repair_commands.cpp', 'kvcli/text/pair_reader.cpp', 'kvcli/session.cpp', 'kvcli/shell/shell.cpp',
  'kvcli/shell/shell_words.cpp', 'kvcli/data/sibling_commands.cpp',
  'kvcli/state_directory.cpp', 'kvcli/cluster/status_command.cpp', 'kvcli/data/transfer_progress.cpp', 'kvcli/data/upload_checkpoint.cpp',
  'kvcli/cluster/upgrade_command.cpp', 'kvcli/security/grant_words.cpp', 'kvcli/security/key_commands.cpp',
  'kvcli/security/ca_command.cpp', 'kvcli/security/cluster_hosts.cpp',
  'kvcli/security/policy_report.cpp', 'kvcli/security/security_grammar.cpp', 'kvcli/security/security_status.cpp',
  'kvcli/security/token_commands.cpp', 'kvcli/security/token_times.cpp', 'kvcli/security/user_commands.cpp',
  'kvcli/parsing/usage_errors.cpp', 'kvcli/cluster/watch.cpp', 'common/common_flags.cpp', 'common/interrupt.cpp',
  'common/plain_help.cpp',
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
  'kvbench/flags.cpp', 'kvbench/histogram.cpp', 'kvbench/keys.cpp', 'kvbench/lanes.cpp', 'kvbench/ledger.cpp', 'kvbench/main.cpp',
  'kvbench/rate_timer.cpp', 'kvbench/mix.cpp', 'kvbench/prepare.cpp', 'kvbench/process_cpu.cpp', 'kvbench/report.cpp',
  'kvbench/ranges.cpp', 'kvbench/run.cpp', 'kvbench/stretches.cpp', 'kvbench/values.cpp', 'common/common_flags.cpp', 'kvbench/floor.cpp', 'kvbench/forget.cpp', 'common/interrupt.cpp',
  'common/plain_help.cpp',
  implicit_include_directories: false,
  link_with: version,
  dependencies: [tools_include, client, storage, cli11, fmt, nlohmann_json],
  install: true)

# What tools/compare loads the others with.
otherbench = executable('otherbench',
  'kvbench/others/etcd.cpp', 'kvbench/others/keys.cpp', 'kvbench/others/load.cpp', 'kvbench/others/main.cpp', 'kvbench/others/redis.cpp',
  'kvbench/others/socket.cpp', 'kvbench/histogram.cpp', 'kvbench/keys.cpp', 'kvbench/rate_timer.cpp', 'kvbench/process_cpu.cpp',
  'kvbench/mix.cpp', 'kvbench/ranges.cpp', 'kvbench/stretches.cpp', 'common/common_flags.cpp', 'common/plain_help.cpp',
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
