flow_sources = files('control_release.cpp', 'control_reservations.cpp', 'read_backlog.cpp', 'transfer_pacer.cpp', 'work.cpp')
flow_planted = files('control.cpp', 'demand.cpp', 'entry.cpp', 'fair_queue.cpp', 'gate.cpp', 'peer.cpp', 'window.cpp')
