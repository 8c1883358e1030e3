ring_lib = static_library('ring',
  'balance.cpp', 'change.cpp', 'closest.cpp', 'codec.cpp', 'domains.cpp', 'layout.cpp', 'lineage.cpp', 'loads.cpp', 'member.cpp',
  'next_assignment.cpp', 'places.cpp', 'plan.cpp', 'policy.cpp', 'policy_codec.cpp', 'ring.cpp', 'skew.cpp', 'slices.cpp',
  'homes.cpp', 'sites.cpp', 'sites_codec.cpp', 'stand_ins.cpp',
  include_directories: src_include,
  dependencies: format)
ring = declare_dependency(link_with: ring_lib, include_directories: src_include, dependencies: format)
