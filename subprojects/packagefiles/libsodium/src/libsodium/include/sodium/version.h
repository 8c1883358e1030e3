/* Stands in for the header that libsodium's configure script generates. */
#pragma once
#define SODIUM_VERSION_STRING "1.0.18"
