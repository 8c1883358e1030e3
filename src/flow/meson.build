flow_sources = files('control_reservations.cpp', 'read_backlog.cpp', 'work.cpp')
flow_planted = files('control.cpp', 'gate.cpp', 'peer.cpp', 'window.cpp')
