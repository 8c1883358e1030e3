membership_sources = files(
  'flap_detector.cpp', 'config.cpp', 'courier.cpp', 'dissemination.cpp', 'rumours.cpp', 'members.cpp',
  'membership.cpp', 'precedence.cpp', 'probe.cpp', 'push_pull.cpp', 'relay.cpp', 'rotation.cpp', 'stranger.cpp',
  'node_names.cpp', 'suspicion.cpp', 'view.cpp')
membership_planted = files('outreach.cpp', 'self.cpp')
