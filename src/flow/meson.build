flow_sources = files('read_backlog.cpp', 'window.cpp', 'work.cpp')
flow_planted = files('control.cpp', 'gate.cpp')
