project('zstd', 'c', version: '1.5.7', meson_version: '>=1.0.0', default_options: ['warning_level=0', 'werror=false'])

# The portable, single-threaded code.
sources = []
foreach directory, names : {
  'common': ['debug', 'entropy_common', 'error_private', 'fse_decompress', 'xxhash', 'zstd_common'],
  'compress': ['fse_compress', 'hist', 'huf_compress', 'zstd_compress', 'zstd_compress_literals',
    'zstd_compress_sequences', 'zstd_compress_superblock', 'zstd_double_fast', 'zstd_fast', 'zstd_lazy', 'zstd_ldm',
    'zstd_opt', 'zstd_preSplit'],
  'decompress': ['huf_decompress', 'zstd_ddict', 'zstd_decompress', 'zstd_decompress_block'],
}
  foreach name : names
    sources += 'lib' / directory / name + '.c'
  endforeach
endforeach

zstd_lib = static_library('zstd', sources, c_args: '-DZSTD_DISABLE_ASM', override_options: ['unity=off'])
zstd_dep = declare_dependency(link_with: zstd_lib, include_directories: include_directories('lib'))
