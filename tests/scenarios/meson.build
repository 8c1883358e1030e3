# The first tier has the seeds after those of seeds_test.cpp.
test('fifty seeds', kvsim, args: ['--seed', '201', '--seeds', '50'], suite: ['scenarios', 'sim'], timeout: 600)

subjects = ['damage_scenario', 'durability_scenario', 'founding_scenario', 'healing_scenario', 'hundred_join', 'hundred_nodes',
  'joining_scenario', 'large_keys_scenario', 'large_values_scenario', 'lineage_scenario', 'membership_scenario', 'moving_scenario',
  'operator_scenario', 'repair_scenario', 'riak_scenario', 'ring_change_scenario', 'seeds', 'slow_disk_scenario', 'sqlite_scenario']
sources = []
foreach subject : subjects
  sources += files(subject + '_test.cpp')
endforeach
scenarios = executable('scenarios', sources, dependencies: [sim, optimised_test_main])
further_suites = {'seeds': 'required', 'hundred_join': 'long'}
foreach subject : subjects
  test(subject.replace('_', ' '), scenarios, timeout: 1800, args: '--source-file=*/@0@_test.cpp'.format(subject),
    suite: ['scenarios', 'deep', further_suites.get(subject, [])], priority: subject == 'seeds' ? 2 : 0)
endforeach

# One program, because the simulator's headers take most of the compiler's time. Each file is a test of its own.
# `mutants` prints how each planted bug was caught: by which seed, or by a history of its own.
subjects = ['agreement_scenario', 'atomic_storm', 'collection_scenario', 'watch_scenario', 'exclusion_scenario', 'expiry_scenario',
  'falsified_histories', 'falsified_pages', 'file_damage_scenario', 'idle_scenario', 'listing_scenario', 'load_scenario',
  'mutants', 'pipeline_scenario', 'placement_scenario', 'retry_scenario', 'safety_scenario', 'users_scenario',
  'idempotency_scenario', 'events_scenario', 'homes_scenario', 'reconcile_scenario', 'zones_scenario', 'falsified_sites',
  'feed_scenario', 'link_status', 'link_pull', 'blackout_scenario', 'explorer', 'link_safety', 'switchover',
  'sites_explorer', 'ageing_scenario', 'restore_scenario']
sources = files('../support/plant_from_environment.cpp', 'histories/agreement_histories.cpp',
  'histories/availability_histories.cpp', 'histories/collection_histories.cpp', 'histories/exclusion_histories.cpp',
  'histories/expiry_histories.cpp', 'histories/healing_histories.cpp', 'histories/histories.cpp', 'histories/idempotency_histories.cpp',
  'histories/attempt_histories.cpp', 'histories/site_histories.cpp', 'histories/ageing_histories.cpp',
  'histories/erasure_histories.cpp',
  'histories/overload_histories.cpp', 'histories/retry_histories.cpp', 'histories/ring_histories.cpp', 'histories/unsynced_histories.cpp')
foreach subject : subjects
  sources += files(subject + '_test.cpp')
endforeach
by_subject = executable('by_subject', sources, link_with: paxos_histories, dependencies: [sim, fmt, test_main])
further_suites = {'mutants': 'required', 'explorer': 'required', 'expiry_scenario': 'expiry', 'safety_scenario': 'health', 'exclusion_scenario': 'admin',
  'placement_scenario': 'admin', 'reconcile_scenario': 'admin', 'users_scenario': 'admin',
  'homes_scenario': 'sites', 'falsified_sites': 'sites', 'link_status': 'sites', 'link_pull': ['sites', 'feed'], 'feed_scenario': 'feed',
  'link_safety': 'sites', 'switchover': 'sites', 'sites_explorer': ['required', 'sites']}
foreach subject : subjects
  test(subject.replace('_', ' '), by_subject, timeout: 1800,
    args: '--source-file=*/@0@_test.cpp'.format(subject),
    suite: ['scenarios', 'deep', further_suites.get(subject, [])], priority: subject == 'mutants' ? 1 : 0)
endforeach

# The lint demands that this names each case of explored_cases.hpp.
foreach name : ['two overwrites', 'an overwrite and a delete at once', 'a deleted overwrite', 'an edited overwrite', 'a deleted put',
  'a put after a delete', 'two touches', 'an atomic put after a delete', 'a claim and a release', 'a scan of two claims',
  'a query of two claims', 'the feed of two claims', 'a backup of two claims']
  test('explorer with three deviations, ' + name, by_subject, args: '--source-file=*/explorer_test.cpp', timeout: 1800,
    env: {'STARLING_CASE': name, 'STARLING_DEVIATIONS': '3'}, suite: ['scenarios', 'deep', name == 'two overwrites' ? 'required' : 'long'])
endforeach

# Ranges of seeds. The lint demands that each option of kvsim is in one of them.
lost_state = ['--seeds', '20', '--lost-state', '--data-model', '--ring-changes', 'always']
further_suites = {'linked sites': 'sites', 'feed readers': 'feed'}
foreach name, arguments : {
  'all options': ['--seed', '1001', '--seeds', '100', '--all-options'],
  'linked sites': ['--seed', '101', '--seeds', '10', '--sites'],
  'aged clusters': ['--seeds', '10', '--aged'],
  'erasure': ['--seeds', '8', '--erasure'],
  'erasure on SQLite': ['--seeds', '4', '--erasure', '--engine', 'sqlite'],
  'pressure': ['--seed', '101', '--seeds', '30', '--pressure'],
  'scaling': ['--seeds', '40', '--scaling'],
  'maintenance': ['--seeds', '30', '--maintenance'],
  'machines': ['--seeds', '6', '--machines', '--ring-changes', 'always'],
  'fetch loops': ['--seeds', '20', '--http'],
  'feed readers': ['--seeds', '10', '--feed', '--data-model'],
  'lost state with N = 3': lost_state + ['--replicas', '3', '--nodes', '3'],
  'lost state with N = 5': lost_state + ['--replicas', '5', '--nodes', '5'],
  'backups of collections on SQLite': ['--seeds', '6', '--backups', '--collections', '--engine', 'sqlite'],
  'plain keys in memory': ['--seeds', '10', '--no-collections', '--engine', 'memory'],
}
  test('seeds of ' + name, kvsim, args: arguments, timeout: 900, priority: 1,
    suite: ['scenarios', 'deep', 'required', further_suites.get(name, [])])
endforeach

test('saving a failure', python, args: [files('saving_test.py'), kvsim], suite: ['scenarios', 'deep', 'sim'], timeout: 900)

# Failures that `kvsim --save` has recorded, with their modules.
foreach name, module : {
  'atomic-rows-under-two-rings': 'sim',
  'comparison-before-catching-up': 'sites',
  'copy-newer-than-its-saved-position': 'sites',
  'restored-node-unknown-to-a-new-member': 'membership',
}
  test('saved ' + name.replace('-', ' '), kvsim, args: ['--scenario', files('saved' / name + '.ini')], timeout: 900,
    suite: ['scenarios', 'deep', 'required', module])
endforeach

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
  # A recovering replica waits for a lost member, whose successor is lost too before any gossip has told of it.
  'a member that nobody has heard of can be removed': ['--seed', '2030000001064', '--engine', 'sqlite', '--data-model', '--machines',
    '--http', '--only', '0,2,15,16,17,20,23,26'],
  # A few slow writes have lowered the limit, and the next ones fill it while both links are silent.
  'a write that needs no peer passes those that wait for one': ['--seed', '2040000000605', '--nodes', '3', '--data-model',
    '--lost-state', '--feed', '--only', '0,1,2,3'],
  # The reads that a disk has refused must not come back as Paxos rounds.
  'atomic reads recover from overload on long links': ['--seed', '2030000003232', '--pressure'],
  # A node is started on a full disk from a copy of its wiped directory, in the same instant in which it is killed.
  'an empty directory on a full disk is no unexplained exit': ['--seed', '1798770002006', '--nodes', '3', '--data-model', '--lost-state',
    '--only', '3,4,6,7', '--stop-after', '7968ms'],
  # A write fails during a stall, which outlasts the failure by eight seconds.
  'an I/O error that a stall has delayed is no unexplained exit': ['--seed', '1799150001145', '--nodes', '3', '--data-model',
    '--lost-state', '--http', '--collections', '--only', '1,10,14', '--stop-after', '8437ms'],
  # A restore sends a value that was deleted long ago, while the key moves to an empty replica.
  'a backup shows no value that was replaced long before': ['--seed', '1798750001874', '--backups', '--data-model', '--maintenance',
    '--no-collections', '--only', 'none'],
  # One voter has lost its last log block, and the other is still starting.
  'atomic keys are linearizable after lost state': ['--seed', '1799125002526', '--nodes', '3', '--data-model', '--lost-state'],
  # An emptied node begins to take over its place, and is then lost too. Nobody has ordered a ring change.
  'a takeover whose successor is lost can be ended': ['--seed', '1799135008543', '--ring-changes', 'never'],
  # Compaction meets a frame that is larger than the reserve.
  'a node does not exit on a full disk': ['--seed', '1799125000453', '--ring-changes', 'never', '--backups', '--data-model'],
  # Most members that a snapshot knows have left or been replaced.
  'a restored node does not wait for former members': ['--seed', '1799125000334', '--ring-changes', 'always', '--backups',
    '--data-model', '--maintenance'],
  # A join begins in the millisecond in which a leave ends, while a watch reads through the node that has left.
  'a former member finishes its requests under a new ring': ['--seed', '1799132001443', '--ring-changes', 'never', '--data-model',
    '--maintenance', '--collections'],
  # A join is aborted, and the members begin to use a baseline that the joiner lacks while it reads from them.
  'a former member sends a reader to another node': ['--seed', '121305', '--feed'],
  # A restored node knows a name only from the member that had it before.
  'can-stop does not take a member for its predecessor': ['--seed', '1798940001108', '--engine', 'sqlite', '--ring-changes', 'never',
    '--maintenance', '--stop-after', '13s'],
  # A node is rolled back while two of its writes wait in connections that lose large packets.
  'a rolled-back node issues no dot that is still under way': ['--seed', '1798930001295', '--nodes', '3', '--data-model', '--lost-state'],
  # A copy of a node runs beside it, while the lists have three of the four replicas that are configured.
  'the checker does not count replicas that the ring lacks': ['--seed', '1799102000964', '--ring-changes', 'always', '--data-model',
    '--replicas', '4'],
  # The clock of a node jumps while it stores a touch.
  'a touch waits for the time': ['--seed', '1798930000861', '--nodes', '3', '--data-model', '--lost-state', '--stop-after', '12s'],
  # The clock of the only member jumps back by a year.
  'an atomic retry is decided after the clock was set back': ['--seed', '1798940000138', '--ring-changes', 'never', '--data-model',
    '--collections', '--replicas', '4', '--only', '0,1,2,3', '--stop-after', '3500ms'],
  # Each replica has missed a write of the partition seconds before the retry's first attempt.
  'a retry is decided beside a replacement and a narrow link': ['--seed', '1798750001618', '--ring-changes', 'always', '--data-model',
    '--lost-state', '--only', '2,4,7', '--stop-after', '10413ms'],
}
  test(name, kvsim, args: arguments, suite: ['scenarios', 'deep'], timeout: 300)
endforeach

foreach name, seed : {
  # A member returns, and its hints go out before the others have polled which protocol it speaks.
  'hints do not flood the link to a returning member': '1798900000072',
  # Atomic writes at ten times the capacity of the disks.
  'atomic writes keep their goodput on very slow disks': '138',
  # The first phase of an atomic write takes much longer than the disk's queue.
  'atomic writes keep their goodput on long links': '192',
  # Accepts wait first for long links, and then for the replicas' disks.
  'an atomic round is not repeated behind its first copy': '396',
  # More watches begin in one round trip than a node lets wake at once.
  'new watches keep their goodput on long links': '1900000010604',
  # Hedged reads would fill links that just suffice for the load.
  'a second user is served beside reads that fill long links': '1900000012891',
  # The other nodes forward writes that have lost no time, and could use up the right to pass a closed gate.
  'a second user is served by a busy proposer': '1900000011416',
  # A busy disk, behind round trips of 294 ms, looks like one with slow syncs.
  'a second user is served beside HTTP writes on long links': '1798981000542',
  # The acknowledgement of a small mark waits behind large replies, which says nothing about the link's rate.
  'no read is refused 3 s after an overload of long links': '7',
  # A replica freezes just before it would answer a forwarded write, with round trips of 287 ms.
  'a write is rerouted in time on long links': '1799124000977',
  # A write reaches a proposer whose disk has just begun to hang.
  'a proposer with a hanging disk passes a write on': '1798961001917',
  # Anti-entropy brings a lagging replica the proposals of the overload, over the links that new writes need.
  'no write is refused 3 s after an overload of long links': '109',
  # Atomic reads take longer than a router waits for their proposer, and the next proposer refuses them.
  'a slow proposer still answers after a second one has refused': '240',
  # The keys must first be stored over those links, or half of the reads find nothing.
  'large atomic reads keep long links busy': '2080000000039',
  # Only another node's disk has a queue, and the reads that meet it time out.
  'a node with an idle disk limits its cold atomic reads': '2600000000364',
}
  test(name, kvsim, args: ['--seed', seed, '--pressure'], suite: ['scenarios', 'deep'], timeout: 300)
endforeach

# A copy of a node confirms the new secret, and then the original returns without it.
test('a node that returns after its copy has forgotten the secret', kvsim, args: ['--sites', '--seed', '6800000478'],
  suite: ['scenarios', 'deep'], timeout: 300)

# The original is wiped just after its copy has noticed it.
test('a copy that stops is no unexplained exit', kvsim, args: ['--all-options', '--seed', '2070000002645'],
  suite: ['scenarios', 'deep'], timeout: 300)

# A read waits for a replica that hangs, which delays the next hedge, and so on.
test('reads avoid a replica that hangs while hedges are delayed', kvsim, args: ['--all-options', '--seed', '1920000000581'],
  suite: ['scenarios', 'deep'], timeout: 300)

# The key's replicas have all changed since its tombstone was reaped.
test('a repeat does not revive a value that former owners have deleted', kvsim,
  args: ['--all-options', '--seed', '1920000001304'], suite: ['scenarios', 'deep'], timeout: 300)

# The member was emptied before the others had heard its name.
test('an operator replaces a member that has no name', kvsim, args: ['--all-options', '--seed', '1920000004269'],
  suite: ['scenarios', 'deep'], timeout: 300)

# Only the padding of its frame has not fit on the disk.
test('a refused put does not appear after a restart', kvsim, args: ['--all-options', '--seed', '1930000001795'],
  suite: ['scenarios', 'deep'], timeout: 300)

# The retry's read brings its first attempt, which removes a value and a touch at the retry's replica.
test('a retry does not change the sibling of its first attempt', kvsim, args: ['--all-options', '--seed', '1910000000825'],
  suite: ['scenarios', 'deep'], timeout: 300)

# Each of a site's two replicas made the other forget that their Merkle trees differ.
test('two replicas drop the values that a resync has missed', kvsim, args: ['--sites', '--seed', '1799200000855'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# Each site of a cycle has lost a node, and a value from before the links has expired at one of them.
test('a reaped delete goes round a cycle', kvsim, args: ['--sites', '--seed', '1799200002319'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# Two nodes pull at once, and the connection between them loses large packets.
test('a late copy of an atomic key does not undo its delete', kvsim, args: ['--sites', '--seed', '1799300000110'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# A node that is cut off starts from a snapshot that is older than the first user.
test('a rolled-back node cannot verify the contexts of a secret that it lacks', kvsim,
  args: ['--sites', '--seed', '1799300001278'], suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# The source has just got the delete from a third site, and reaps it while the sink's link is suspended.
test('a relayed delete that is reaped at once reaches the sink', kvsim, args: ['--sites', '--seed', '1799300001943'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# One node is lost for good, and another recovers because it has moved to a new disk.
test('a linked site recovers once its lost member is removed', kvsim, args: ['--sites', '--seed', '1799300003065'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# A suspension is in doubt, and takes effect with the next change of the ring.
test('an operator resumes a link that is suspended late', kvsim, args: ['--sites', '--seed', '3170000548'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# The only clock that a node hears jumps by a year while it stores a touch.
test('a touch is in doubt if the clock passes its deadline', kvsim, args: ['--sites', '--seed', '3180002409'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# A disk fails for 55 ms during a read-ahead, whose rows are needed five seconds later.
test('an old read error stops no node', kvsim, args: ['--sites', '--data-model', '--seed', '6104200000138'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)

# An unnoticed rollback splits one site's ring, in which a removed user then lives on.
test('a linked site with two rings spoils no other', kvsim, args: ['--sites', '--seed', '1328'],
  suite: ['scenarios', 'deep', 'sites'], timeout: 300)
