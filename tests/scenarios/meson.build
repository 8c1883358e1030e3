test('scenarios', executable('scenarios',
  'damage_scenario_test.cpp', 'durability_scenario_test.cpp', 'founding_scenario_test.cpp', 'healing_scenario_test.cpp', 'hundred_join_test.cpp', 'hundred_nodes_test.cpp', 'joining_scenario_test.cpp', 'large_keys_scenario_test.cpp', 'large_values_scenario_test.cpp', 'lineage_scenario_test.cpp',
  'membership_scenario_test.cpp', 'moving_scenario_test.cpp', 'operator_scenario_test.cpp', 'repair_scenario_test.cpp', 'riak_scenario_test.cpp',
  'ring_change_scenario_test.cpp', 'seeds_test.cpp', 'slow_disk_scenario_test.cpp', 'sqlite_scenario_test.cpp',
  dependencies: [sim, optimised_test_main]), suite: 'scenarios', priority: 2, timeout: 1800)  # the longest begins first

# Prints how each bug was caught: by which seed, or by a history of its own.
histories = files('histories/agreement_histories.cpp', 'histories/availability_histories.cpp', 'histories/healing_histories.cpp', 'histories/histories.cpp', 'histories/ring_histories.cpp',
  'histories/expiry_histories.cpp', 'histories/retry_histories.cpp', 'histories/unsynced_histories.cpp',
  'histories/exclusion_histories.cpp', 'histories/collection_histories.cpp')
test('mutants', executable('mutants', 'mutants_test.cpp', histories, link_with: paxos_histories, dependencies: [sim, fmt, optimised_test_main]), suite: ['scenarios', 'deep'], priority: 1, timeout: 1800)

test('expiry', executable('expiry_scenarios', 'expiry_scenario_test.cpp', 'listing_scenario_test.cpp', 'histories/expiry_histories.cpp',
  'collection_scenario_test.cpp', 'falsified_pages_test.cpp', 'histories/collection_histories.cpp',
  dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

test('retries', executable('retry_scenarios', 'retry_scenario_test.cpp', 'histories/retry_histories.cpp',
  '../support/plant_from_environment.cpp', dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

test('agreement', executable('agreement_scenarios', 'agreement_scenario_test.cpp', 'histories/agreement_histories.cpp',
  dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

test('exclusion', executable('exclusion_scenarios', 'exclusion_scenario_test.cpp', 'histories/exclusion_histories.cpp',
  dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

foreach replicas : ['3', '5']
  test('lost state with N = ' + replicas, kvsim, suite: 'scenarios', timeout: 600, args: ['--seeds', '20', '--lost-state',
    '--data-model', '--ring-changes', 'always', '--replicas', replicas, '--nodes', replicas])
endforeach

test('maintenance', kvsim, args: ['--seeds', '30', '--maintenance'], suite: 'scenarios', timeout: 600)
test('safety', executable('safety_scenarios', 'safety_scenario_test.cpp', dependencies: [sim, fmt, test_main]),
  suite: 'scenarios', timeout: 600)
test('atomic storms', executable('atomic_storms', 'atomic_storm_test.cpp', '../support/plant_from_environment.cpp',
  dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

test('falsified histories', executable('falsified_histories', 'falsified_histories_test.cpp',
  dependencies: [sim, fmt, test_main]), suite: 'scenarios', timeout: 600)

test('pipelines', executable('pipeline_scenarios', 'pipeline_scenario_test.cpp', dependencies: [sim, fmt, test_main]),
  suite: 'scenarios', timeout: 600)

test('placement', executable('placement_scenarios', 'placement_scenario_test.cpp', dependencies: [sim, fmt, test_main]),
  suite: 'scenarios', timeout: 600)

test('users', executable('users_scenarios', 'users_scenario_test.cpp', dependencies: [sim, fmt, test_main]),
  suite: 'scenarios', timeout: 600)

test('idle clusters', executable('idle_scenarios', 'idle_scenario_test.cpp', dependencies: [sim, test_main]),
  suite: 'scenarios', timeout: 600)
test('scale', kvsim, args: ['--scale', '40'], suite: 'scenarios', timeout: 300)

test('zones', executable('zones_scenarios', 'zones_scenario_test.cpp', dependencies: [sim, test_main]),
  suite: 'scenarios', timeout: 600)

test('damaged files', executable('damaged_files', 'file_damage_scenario_test.cpp', dependencies: [sim, test_main]),
  suite: 'scenarios', timeout: 600)

# The saved index points into a missing segment for the number of the oldest one.
test('a missing segment is no crash', kvsim, args: ['--seed', '41268', '--no-collections'], suite: 'scenarios', timeout: 300)

# A known fault, of the checker or the product: a query lacks a put that ran beside an overwrite, which lost to another.
test('a put beside a losing overwrite', kvsim, args: ['--seed', '680168', '--collections'], suite: 'scenarios', timeout: 300,
  should_fail: true)
