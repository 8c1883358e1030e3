health_sources = files('judge/agreement.cpp', 'judge/quorum_watch.cpp', 'judge/settings.cpp', 'observe/disk_watch.cpp',
  'observe/last_backup.cpp', 'observe/last_seen.cpp', 'observe/load_report.cpp', 'observe/machines.cpp',
  'observe/event_log.cpp', 'observe/event_watch.cpp', 'observe/reaches.cpp', 'judge/links.cpp', 'report/sites.cpp',
  'observe/request_failures.cpp', 'observe/roster.cpp', 'observe/slow_disks.cpp', 'report/age.cpp',
  'report/collections.cpp',
  'report/garbage.cpp', 'report/levels_problem.cpp', 'report/load_status.cpp', 'report/loss_problems.cpp',
  'report/repair_report.cpp', 'report/repair_words.cpp', 'report/status.cpp', 'report/usage_problems.cpp')
health_planted = files('judge/can_stop.cpp', 'judge/quorums.cpp', 'observe/impairments.cpp')
