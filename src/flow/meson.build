flow_sources = files('window.cpp', 'work.cpp')
flow_planted = files('control.cpp', 'gate.cpp')
