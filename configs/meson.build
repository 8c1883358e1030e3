# What makes installed programs a service.
fs = import('fs')
prefix = get_option('prefix')
config = prefix / get_option('sysconfdir') / 'starling' / 'kvnode.toml'

installed_config = configure_file(input: 'kvnode.toml', output: 'kvnode.toml', capture: true,
  command: ['sed', 's|^data_dir = .*|data_dir = "/var/lib/starling"|', '@INPUT@'])
meson.add_install_script('install_once', installed_config, config)

# One node, and any number of further ones on the same machine.
foreach unit, its : {
  'kvnode': {'config': config, 'data': 'starling', 'which': ''},
  'kvnode@': {'config': fs.parent(config) / '%i.toml', 'data': 'starling/%i', 'which': ', node %i'},
}
  configure_file(input: 'kvnode.service.in', output: unit + '.service',
    configuration: its + {'kvnode': prefix / get_option('bindir') / 'kvnode', 'unit': unit},
    install_dir: prefix / 'lib/systemd/system')
endforeach

if get_option('tools')
  install_data('container/bin/starling-backup', install_dir: get_option('bindir'), install_mode: 'rwxr-xr-x')
endif
install_data('starling.sysusers', rename: 'starling.conf', install_dir: prefix / 'lib/sysusers.d')

# All that `meson install` installs.
alias_target('installed', kvnode, kvcli, kvbench, kvcheck, starling_lib, pages)
