# The client library for projects that are built with CMake: FetchContent or add_subdirectory give starling::starling.
# All else here is built with Meson.
cmake_minimum_required(VERSION 4.4)
file(STRINGS meson.build starling_version REGEX "^  version: ")
string(REGEX MATCH "[0-9.]+" starling_version "${starling_version}")
project(starling VERSION ${starling_version} LANGUAGES CXX)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Starling needs GCC 16, and this is ${CMAKE_CXX_COMPILER_VERSION}. Set CXX to a newer compiler.")
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(STARLING_LIBUV REQUIRED IMPORTED_TARGET GLOBAL libuv)
pkg_check_modules(STARLING_OPENSSL REQUIRED IMPORTED_TARGET GLOBAL openssl>=3.0.0)
find_path(STARLING_MSGPACK_CXX_INCLUDE msgpack.hpp REQUIRED)
find_path(STARLING_XXHASH_INCLUDE xxhash.h REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS src/client/*.cpp src/security/*.cpp)
list(FILTER sources EXCLUDE REGEX "/security/(gossip|file)_[a-z]*\\.cpp$")  # for the programs only; they need libsodium
foreach(file base64 crc32 duration_text ensure error hash host_port ids random)
  list(APPEND sources src/base/${file}.cpp)
endforeach()
list(APPEND sources src/os/look_ups.cpp src/os/text_encoding.cpp src/format/msgpack_reader.cpp src/format/msgpack_scan.cpp)

# It has a language standard, warnings and visible names of its own, whatever those of the project around it are.
add_library(starling ${sources})
add_library(starling::starling ALIAS starling)
set_target_properties(starling PROPERTIES
  CXX_STANDARD 23 CXX_STANDARD_REQUIRED ON CXX_VISIBILITY_PRESET default POSITION_INDEPENDENT_CODE ON
  CXX_SCAN_FOR_MODULES OFF UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 100
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
target_compile_features(starling INTERFACE cxx_std_20)
target_compile_definitions(starling PRIVATE MSGPACK_NO_BOOST)
include(CheckCXXSymbolExists)
check_cxx_symbol_exists(pthread_cond_clockwait pthread.h STARLING_HAS_CLOCKWAIT)
if(STARLING_HAS_CLOCKWAIT)  # see meson.build
  target_compile_definitions(starling PRIVATE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
endif()
target_compile_options(starling PRIVATE -w)
target_include_directories(starling SYSTEM PUBLIC include)
target_include_directories(starling PRIVATE src ${STARLING_MSGPACK_CXX_INCLUDE} ${STARLING_XXHASH_INCLUDE})
target_link_options(starling PRIVATE -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/src/client/exported.map)
target_link_libraries(starling PRIVATE PkgConfig::STARLING_LIBUV PkgConfig::STARLING_OPENSSL)
