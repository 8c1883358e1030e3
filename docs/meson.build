# Compiled with everything else and run by the tests, so that it stays true.
example = executable('example', 'examples/example.cpp', dependencies: client)
counter = executable('counter', 'examples/counter.cpp', dependencies: client)
sessions = executable('sessions', 'examples/sessions.cpp', dependencies: client)
loader = executable('loader', 'examples/loader.cpp', dependencies: client)
