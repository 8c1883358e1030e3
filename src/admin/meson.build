admin_sources = files('change/change_requests.cpp', 'change/change_status.cpp', 'change/reconcile_plan.cpp',
  'change/reconciler.cpp', 'change/ring_changes.cpp', 'exclusion/exclusions.cpp', 'plan/change_checks.cpp',
  'plan/change_reply.cpp', 'plan/change_warnings.cpp', 'plan/forced_removal.cpp', 'plan/join_memory.cpp', 'plan/machine_changes.cpp',
  'exclusion/suspensions.cpp', 'plan/placement.cpp',
  'plan/placement_status.cpp', 'plan/takeover.cpp', 'policy/token_uses.cpp', 'policy/users.cpp')
admin_planted = files('exclusion/replica.cpp', 'policy/policy_age.cpp', 'policy/policy_requests.cpp')
