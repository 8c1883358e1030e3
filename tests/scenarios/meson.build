# The first tier has the seeds after those of seeds_test.cpp.
test('fifty seeds', kvsim, args: ['--seed', '201', '--seeds', '50'], suite: ['scenarios', 'sim'], timeout: 600)

test('scenarios', executable('scenarios',
  'damage_scenario_test.cpp', 'durability_scenario_test.cpp', 'founding_scenario_test.cpp', 'healing_scenario_test.cpp', 'hundred_join_test.cpp', 'hundred_nodes_test.cpp', 'joining_scenario_test.cpp', 'large_keys_scenario_test.cpp', 'large_values_scenario_test.cpp', 'lineage_scenario_test.cpp',
  'membership_scenario_test.cpp', 'moving_scenario_test.cpp', 'operator_scenario_test.cpp', 'repair_scenario_test.cpp', 'riak_scenario_test.cpp',
  'ring_change_scenario_test.cpp', 'seeds_test.cpp', 'slow_disk_scenario_test.cpp', 'sqlite_scenario_test.cpp',
  dependencies: [sim, optimised_test_main]), suite: ['scenarios', 'deep'], priority: 2, timeout: 1800)  # the longest begins first

# One program, because the simulator's headers take most of the compiler's time. Each file is a test of its own.
# `mutants` prints how each planted bug was caught: by which seed, or by a history of its own.
subjects = ['agreement_scenario', 'atomic_storm', 'collection_scenario', 'exclusion_scenario', 'expiry_scenario',
  'falsified_histories', 'falsified_pages', 'file_damage_scenario', 'idle_scenario', 'listing_scenario', 'mutants',
  'pipeline_scenario', 'placement_scenario', 'retry_scenario', 'safety_scenario', 'users_scenario', 'zones_scenario']
sources = files('../support/plant_from_environment.cpp', 'histories/agreement_histories.cpp',
  'histories/availability_histories.cpp', 'histories/collection_histories.cpp', 'histories/exclusion_histories.cpp',
  'histories/expiry_histories.cpp', 'histories/healing_histories.cpp', 'histories/histories.cpp',
  'histories/retry_histories.cpp', 'histories/ring_histories.cpp', 'histories/unsynced_histories.cpp')
foreach subject : subjects
  sources += files(subject + '_test.cpp')
endforeach
by_subject = executable('by_subject', sources, link_with: paxos_histories, dependencies: [sim, fmt, test_main])
foreach subject : subjects
  test(subject.replace('_', ' '), by_subject, args: '--source-file=*/@0@_test.cpp'.format(subject), timeout: 1800,
    suite: ['scenarios', 'deep'], priority: subject == 'mutants' ? 1 : 0)
endforeach

foreach replicas : ['3', '5']
  test('lost state with N = ' + replicas, kvsim, suite: ['scenarios', 'deep'], timeout: 600, args: ['--seeds', '20', '--lost-state',
    '--data-model', '--ring-changes', 'always', '--replicas', replicas, '--nodes', replicas])
endforeach

test('maintenance', kvsim, args: ['--seeds', '30', '--maintenance'], suite: ['scenarios', 'deep'], timeout: 600)
test('scale', kvsim, args: ['--scale', '40'], suite: ['scenarios', 'deep'], timeout: 300)

# The saved index points into a missing segment for the number of the oldest one.
test('a missing segment is no crash', kvsim, args: ['--seed', '41268', '--no-collections'], suite: 'scenarios', timeout: 300)

# An emptied node loses its disk again during its takeover. A third node then moves, and only one member can confirm it.
test('a moved node serves beside a takeover that was lost', kvsim,
  args: ['--seed', '1798710000285', '--nodes', '3', '--data-model', '--lost-state', '--only', '0,1,5,13', '--stop-after', '11630ms'],
  suite: ['scenarios', 'deep'], timeout: 300)

# A node loses its disk, and its successor is lost in the last stage of the takeover: two of the four voters are gone.
test('a forced removal ends a takeover that was lost', kvsim, suite: ['scenarios', 'deep'], timeout: 300,
  args: ['--seed', '1798740001238', '--data-model', '--collections', '--only', '2,3,4,20,22,23,24,27,28,29,34', '--stop-after', '79687ms'])

foreach name, arguments : {
  # A takeover waits for a second emptied member, and the abort that frees that one ends the takeover too.
  'an aborted takeover is started again': ['--seed', '1798790000714', '--ring-changes', 'never', '--backups', '--data-model',
    '--lost-state', '--maintenance', '--only', 'none', '--stop-after', '14218ms'],
  # A node is started on a full disk from a copy of its wiped directory, in the same instant in which it is killed.
  'an empty directory on a full disk is no unexplained exit': ['--seed', '1798770002006', '--nodes', '3', '--data-model', '--lost-state',
    '--only', '3,4,6,7', '--stop-after', '7968ms'],
  # A restore sends a value that was deleted long ago, while the key moves to an empty replica.
  'a backup shows no value that was replaced long before': ['--seed', '1798750001874', '--backups', '--data-model', '--maintenance',
    '--no-collections', '--only', 'none'],
  # Each replica has missed a write of the partition seconds before the retry's first attempt.
  'a retry is decided beside a replacement and a narrow link': ['--seed', '1798750001618', '--ring-changes', 'always', '--data-model',
    '--lost-state', '--only', '2,4,7', '--stop-after', '10413ms'],
}
  test(name, kvsim, args: arguments, suite: ['scenarios', 'deep'], timeout: 300)
endforeach

# Seeds that break a rule.
lost_state = ['--nodes', '3', '--data-model', '--lost-state']
foreach name, arguments : {
  # The power fails at all nodes just after an atomic write, and one of its two voters also loses the last block of its log.
  # That looks like a torn write, and the other voter had not yet saved its record of the vote.
  'a vote survives damage to the end of the log in a blackout': ['--seed', '1798780000951', lost_state, '--only', '0,1,5,6,7',
    '--stop-after', '13906ms'],
  # An undeclared rollback behind a network partition splits the ring, and the ring that stays lacks a user's removal.
  'two rings keep the removal of a user': ['--seed', '1798790001771', lost_state, '--only', '0,2,3', '--stop-after', '9052ms'],
  # A takeover and a lower replica count run as one series of changes, which then does not wait for a recovering replica.
  'a list shrinks to two only when both replicas serve': ['--seed', '1798790005738', '--ring-changes', 'always', '--data-model',
    '--maintenance', '--only', 'none', '--stop-after', '18017ms'],
  # A write waits for a replica with a stalled disk, beside clones and several replica counts.
  'a write does not wait for a stalled disk': ['--seed', '1798790008246', lost_state],
  # The clock of one node in five jumps back by a year, and the retry of an atomic write ends in doubt.
  'one wrong clock puts no retry in doubt': ['--seed', '1798790008734', '--collections', '--replicas', '5', '--only', '0',
    '--stop-after', '5209ms'],
  # A node that is rolled back while it is cut off refuses contexts that the cluster has issued.
  'a rolled-back node accepts the contexts of the cluster': ['--seed', '1798790009180', lost_state, '--only', '1,2,5,11',
    '--stop-after', '16776ms'],
  # After two rollbacks, a wipe and a replacement, a replica has to defend a row.
  'no replica claims to have replaced a live row': ['--seed', '1798790009750', lost_state, '--only', '1,2,3,4,5,6,8,9,10,12,13'],
}
  test(name, kvsim, args: arguments, suite: ['scenarios', 'deep', 'known_fault'], timeout: 300)
endforeach
