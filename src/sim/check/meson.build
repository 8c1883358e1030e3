# The rules that judge a history. They need neither the core nor a simulated world, so kvcheck links them too.
sim_check_lib = static_library('sim_check',
  'checker.cpp', 'convergence.cpp', 'coverage.cpp', 'deadlines.cpp', 'end_rules.cpp', 'history.cpp', 'key_history.cpp', 'promises.cpp',
  'query_rules.cpp', 'read_rules.cpp', 'replacement.cpp', 'story.cpp', 'violation.cpp', 'writes_in_doubt.cpp',
  'linearizability.cpp', 'register_model.cpp', 'remaining_steps.cpp', 'linkage.cpp', 'site_rules.cpp',
  include_directories: src_include, dependencies: [common, fmt, roaring])
sim_check = declare_dependency(link_with: sim_check_lib, include_directories: src_include)
