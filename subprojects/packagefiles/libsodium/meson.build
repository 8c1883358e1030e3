project('libsodium', 'c', version: '1.0.18', meson_version: '>=1.0.0',
  default_options: ['warning_level=0', 'werror=false'])

# The portable code of what Starling calls. sodium_init() also refers to Argon2.
sources = []
foreach name : [
  'crypto_aead/xchacha20poly1305/sodium/aead_xchacha20poly1305',
  'crypto_box/crypto_box',
  'crypto_box/crypto_box_easy',
  'crypto_box/crypto_box_seal',
  'crypto_box/curve25519xsalsa20poly1305/box_curve25519xsalsa20poly1305',
  'crypto_core/ed25519/ref10/ed25519_ref10',
  'crypto_core/hchacha20/core_hchacha20',
  'crypto_core/hsalsa20/ref2/core_hsalsa20_ref2',
  'crypto_core/salsa/ref/core_salsa_ref',
  'crypto_generichash/blake2b/ref/blake2b-compress-ref',
  'crypto_generichash/blake2b/ref/blake2b-ref',
  'crypto_generichash/blake2b/ref/generichash_blake2b',
  'crypto_generichash/crypto_generichash',
  'crypto_hash/sha512/cp/hash_sha512_cp',
  'crypto_kdf/blake2b/kdf_blake2b',
  'crypto_kdf/crypto_kdf',
  'crypto_onetimeauth/poly1305/donna/poly1305_donna',
  'crypto_onetimeauth/poly1305/onetimeauth_poly1305',
  'crypto_pwhash/argon2/argon2-core',
  'crypto_pwhash/argon2/argon2-fill-block-ref',
  'crypto_pwhash/argon2/blake2b-long',
  'crypto_scalarmult/curve25519/ref10/x25519_ref10',
  'crypto_scalarmult/curve25519/scalarmult_curve25519',
  'crypto_secretbox/crypto_secretbox_easy',
  'crypto_secretbox/xsalsa20poly1305/secretbox_xsalsa20poly1305',
  'crypto_secretstream/xchacha20poly1305/secretstream_xchacha20poly1305',
  'crypto_shorthash/siphash24/ref/shorthash_siphashx24_ref',
  'crypto_shorthash/siphash24/shorthash_siphashx24',
  'crypto_stream/chacha20/ref/chacha20_ref',
  'crypto_stream/chacha20/stream_chacha20',
  'crypto_stream/salsa20/ref/salsa20_ref',
  'crypto_stream/salsa20/stream_salsa20',
  'crypto_stream/xsalsa20/stream_xsalsa20',
  'crypto_verify/sodium/verify',
  'randombytes/randombytes',
  'randombytes/sysrandom/randombytes_sysrandom',
  'sodium/core',
  'sodium/runtime',
  'sodium/utils',
]
  sources += 'src/libsodium' / name + '.c'
endforeach

threads = dependency('threads')
sodium_lib = static_library('sodium', sources,
  c_args: ['-DCONFIGURED=1', '-DHAVE_PTHREAD=1', '-DNATIVE_LITTLE_ENDIAN=1', '-D_GNU_SOURCE=1', '-fno-strict-aliasing',
    '-fno-strict-overflow'],
  override_options: ['unity=off'], dependencies: threads,
  include_directories: include_directories('src/libsodium/include', 'src/libsodium/include/sodium'))
sodium_dep = declare_dependency(link_with: sodium_lib, dependencies: threads,
  include_directories: include_directories('src/libsodium/include'))
