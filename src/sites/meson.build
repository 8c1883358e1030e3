sites_sources = files('commands/add.cpp', 'commands/close_history.cpp', 'commands/collisions.cpp', 'commands/deferred_resumes.cpp',
  'commands/loss.cpp', 'commands/losses.cpp', 'commands/resume.cpp', 'commands/site_map.cpp',
  'commands/verify.cpp', 'commands/wait.cpp', 'compare/comparison.cpp', 'compare/digest_walk.cpp',
  'compare/digests.cpp', 'homes/copier.cpp', 'homes/discards.cpp', 'homes/drain.cpp', 'homes/exchange.cpp',
  'homes/first_homes.cpp', 'homes/moves.cpp', 'homes/promotion.cpp', 'homes/saved_position.cpp', 'homes/selection.cpp',
  'homes/service.cpp', 'pull/channel.cpp', 'pull/extensions.cpp',
  'pull/large_copy.cpp', 'pull/large_rows.cpp', 'pull/link.cpp',
  'pull/links.cpp', 'pull/partition.cpp', 'pull/reader.cpp', 'pull/targets.cpp', 'pull/window.cpp', 'maintenance.cpp',
  'sites.cpp', 'source_requests.cpp', 'local/local_site.cpp', 'replicas/applier.cpp', 'replicas/survey.cpp',
  'replicas/write_signal.cpp', 'runner/foreign_answers.cpp', 'runner/request_delta.cpp', 'runner/runner.cpp',
  'runner/source_baselines.cpp', 'source/site_read.cpp', 'source/site_server.cpp')
sites_planted = files('homes/page_writer.cpp', 'homes/handover.cpp', 'pull/checkpoints.cpp', 'pull/page_batch.cpp',
  'pull/position.cpp', 'pull/resync.cpp', 'replicas/replica.cpp')

# GCC takes a std::expected that is moved into a std::function's argument for uninitialised.
callback_args = cpp.get_id() == 'gcc' ? ['-Wno-maybe-uninitialized'] : []
sites_sound = static_library('sites_sound', feed_sources, sites_sources,
  cpp_args: callback_args, build_by_default: false, dependencies: protocols)
