#include "security/openssl.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>

#include <mutex>

namespace starling::security {
namespace {

constinit std::mutex openssl_mutex;
constinit thread_local int scope_depth = 0;
constinit bool openssl_initialised = false;  ///< under the mutex

[[maybe_unused]] const int openssl_fork_handler =
    pthread_atfork([] { openssl_mutex.lock(); }, [] { openssl_mutex.unlock(); }, [] { openssl_mutex.unlock(); });

}  // namespace

OpenSslScope::OpenSslScope(Errors errors) {
  if (scope_depth++ > 0) return;
  openssl_mutex.lock();
  // A client's thread may still be running when exit() is called, so OpenSSL must not free itself then.
  if (!openssl_initialised) openssl_initialised = OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr) == 1;
  if (errors == Errors::clear) ERR_clear_error();
}

OpenSslScope::~OpenSslScope() {
  if (--scope_depth > 0) return;
  ERR_clear_error();
  openssl_mutex.unlock();
}

std::string openssl_reason() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  return reason != nullptr ? reason : "OpenSSL gives no reason";
}

}  // namespace starling::security
