# Ninja compiles in this order, so the programs that run longest come first.
subdir('topology')
subdir('client')
subdir('coordinator')
subdir('storage')
subdir('wire')
subdir('gateway')
subdir('sim')
subdir('causal')
subdir('runtime')
subdir('atomic')
subdir('backup')
subdir('membership')
subdir('node')
subdir('redis')
subdir('ring')
subdir('security')
subdir('tools')
subdir('base')
subdir('python')

# The smaller modules of the core share a program, because each would spend most of its compile time on the same headers.
small_modules = {
  'flow': ['entry', 'gate', 'read_backlog', 'transfer_pacer'],
  'handoff': ['delivery', 'reception'],
  'transport': ['choice', 'connections', 'keepalive', 'packet_loss'],
  'port': ['asker'],
  'recovery': ['actor_check', 'boot_id_check', 'recovering'],
  'repair': ['exchange', 'pull', 'reaping', 'scrub'],
  'replica': ['replica'],
  'transfer': ['fed_together', 'moving', 'pull'],
}
sources = []
foreach module, subjects : small_modules
  foreach name : subjects
    sources += module / name + '_test.cpp'
  endforeach
endforeach
unit_core = executable('unit_core', sources, dependencies: [protocols, transport, causal, storage, test_main])
foreach module : small_modules.keys()
  test('unit ' + module, unit_core, args: '--source-file=*/unit/@0@/*'.format(module), suite: ['unit', module], timeout: 120)
endforeach
