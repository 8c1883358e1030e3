#pragma once

#include <memory>
#include <string>

/// Rules for calling OpenSSL, internal to this module.
namespace starling::security {

/// Must be held around every use of OpenSSL that may take one of its global locks: all but encrypting and decrypting
/// records. fork() waits for it, so that a child inherits no held lock. Scopes may nest. The outermost one empties the
/// thread's error queue when it begins and ends.
class OpenSslScope {
 public:
  /// `keep` leaves the queue as it is at the beginning, to explain a call that has just failed.
  enum class Errors : bool { clear, keep };

  explicit OpenSslScope(Errors errors = Errors::clear);
  ~OpenSslScope();
  OpenSslScope(const OpenSslScope&) = delete;
  OpenSslScope& operator=(const OpenSslScope&) = delete;
};

/// Returns the reason of the oldest error in the thread's queue.
std::string openssl_reason();

template <auto release>
struct OpenSslDeleter {
  template <class T>
  void operator()(T* object) const {
    const OpenSslScope scope;
    release(object);
  }
};

template <class T, auto release>
using Owned = std::unique_ptr<T, OpenSslDeleter<release>>;

}  // namespace starling::security
