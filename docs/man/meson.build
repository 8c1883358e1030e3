# Man pages, made of what the programs say of themselves.
page = find_program('page.py')
pages = []
foreach name, program : get_option('tools') ? {'kvcli': kvcli, 'kvbench': kvbench, 'kvchaos': kvchaos, 'kvcheck': kvcheck} : {}
  pages += custom_target(name + '.1', output: name + '.1', capture: true,
    command: [page, name + '.1', '--extra', files(name + '.txt'), program],
    env: {'KVNODE': kvnode.full_path()}, depends: kvnode,  # whose version is that of kvchaos
    install: true, install_dir: get_option('mandir') / 'man1')
endforeach
keys = 'Keys of the configuration'
foreach name, part : {'kvnode.1': ['--to', keys], 'kvnode.toml.5': ['--from', keys]}
  words = files(name.substring(0, -2) + '.txt')
  pages += custom_target(name, output: name, capture: true,
    command: [page, name, part, '--extra', words, '--', kvnode],
    install: true, install_dir: get_option('mandir') / 'man' + name.substring(-1))
endforeach
if not get_option('tools')
  subdir_done()
endif
pages += custom_target('starling-backup.1', output: 'starling-backup.1', capture: true,
  command: [page, 'starling-backup.1', '--version', meson.project_version(), files('../../configs/container/bin/starling-backup')],
  install: true, install_dir: get_option('mandir') / 'man1')
