#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "security/cluster_key.hpp"
#include "security/login.hpp"

namespace starling::security {

/// Returns whether a connection that begins with this byte begins a TLS handshake.
constexpr bool starts_tls(char first_byte) { return first_byte == 0x16; }

struct Identity;     // security/x509.hpp
struct TlsSettings;  // security/tls_settings.hpp

/// A certificate chain with its private key, supplied by the operator for the client ports or a login. Copies are
/// cheap.
class OperatorCertificate {
 public:
  /// Parses the PEM texts of both files, and fails unless the key belongs to the first certificate. An expired
  /// certificate is accepted.
  static Result<OperatorCertificate> parse(std::string_view chain_pem, std::string_view private_key_pem);

  /// The earliest expiry in the chain.
  std::chrono::sys_seconds expires() const;
  /// The first certificate's subject, for messages: "CN=kv.example.com".
  std::string subject() const;
  bool lists(const std::string& host) const;
  /// Fails with the reason if clients would refuse it from a server for its dates, purpose or chain.
  Result<> check_serves(std::chrono::sys_seconds now) const;
  /// Fails with the reason if it has lost something of `old`: one of `hosts`, all names, or the intermediates.
  Result<> check_replaces(const OperatorCertificate& old, std::span<const std::string> hosts) const;

 private:
  friend class TlsContext;
  explicit OperatorCertificate(std::shared_ptr<const Identity> identity) : identity_(std::move(identity)) {}

  std::shared_ptr<const Identity> identity_;
};

/// Immutable certificates and trust for TLS 1.3 sessions. To change them, make a new context; sessions keep theirs
/// alive. Copies are cheap, and threads may share one. Making one takes a few milliseconds.
class TlsContext {
 public:
  /// For both ends of a connection between nodes. Each end proves its node id under a key that the other has.
  static Result<TlsContext> for_peers(const ClusterKeys& keys, NodeId self);
  /// For accepting clients. The certificate lists `standard_hosts` and, of the well-formed `hosts`, the one that SNI
  /// names or else all. `own` is served unless SNI is `cluster_host_name` or `all_hosts_name`. With `client_ca`, a PEM
  /// text, clients are asked for a certificate, and may decline.
  static Result<TlsContext> for_client_port(const ClusterKeys& keys, std::span<const std::string> hosts,
                                            const std::optional<OperatorCertificate>& own = {},
                                            const std::optional<std::string>& client_ca = {});
  /// For connecting to a client port, with `own` if that asks. Fails if `login.ca` is neither empty nor certificates.
  static Result<TlsContext> for_client(const Login& login, const std::optional<OperatorCertificate>& own = {});

 private:
  friend class TlsSession;
  explicit TlsContext(std::shared_ptr<const TlsSettings> settings) : settings_(std::move(settings)) {}

  std::shared_ptr<const TlsSettings> settings_;
};

/// One end of a TLS connection, without a socket. Every call appends to the caller's buffers.
///
/// Errors have the code `unauthenticated` if either end refused the other's certificate, `unsupported` if the other
/// side does not speak TLS 1.3, and `malformed` otherwise. Their messages name the cause, speak of "the other side" and
/// hold no secret. After an error, send the ciphertext (an alert) and close; further calls return the same error.
class TlsSession {
 public:
  /// Returns the accepting end. It allocates little until a whole ClientHello record has arrived.
  static TlsSession accept(const TlsContext& context);
  /// Returns the connecting end and appends its ClientHello to `ciphertext`. A client that trusts no cluster key needs
  /// `hosts`: the first is the one dialled, and the certificate must list one of them. Others ask for `cluster_name`.
  static TlsSession connect(const TlsContext& context, Bytes& ciphertext, std::span<const std::string> hosts = {},
                            std::string_view cluster_name = cluster_host_name);

  TlsSession(TlsSession&&) noexcept;
  TlsSession& operator=(TlsSession&&) noexcept;
  ~TlsSession();

  /// Consumes all of `received`. Appends decrypted bytes to `plaintext`, and handshake replies or alerts to
  /// `ciphertext`. Bytes appended to `plaintext` before an error are authentic.
  Result<> receive(BytesView received, Bytes& plaintext, Bytes& ciphertext);
  /// Encrypts all of `plaintext` and appends it to `ciphertext`: 22 more bytes per 16 KiB or part. Needs established().
  Result<> send(BytesView plaintext, Bytes& ciphertext);
  /// Appends a KeyUpdate and sends under a new key from then on. send() does this by itself every 64 GiB.
  void update_key(Bytes& ciphertext);
  /// Appends close_notify if the session is established. Nothing may be sent afterwards; receive() still works.
  void close(Bytes& ciphertext);

  /// The handshake is complete and the other side's certificate, if one is required, is verified. A connecting peer may
  /// still learn from receive() that its own certificate was refused.
  bool established() const;
  /// The other side has sent close_notify.
  bool ended() const;
  /// The node id that the other side proved, in an established session between peers.
  std::optional<NodeId> peer_id() const;
  /// The fingerprint of the cluster key that the session rests on: the one behind the other side's certificate or, on a
  /// client port, behind this node's. Empty before established() and with an operator's certificate.
  const std::string& fingerprint() const;
  /// Returns whether `keys` still hold every cluster key that this session has used, in either direction. Before
  /// established(), that is every key of its context.
  bool trusted_by(const ClusterKeys& keys) const;
  /// Returns the user that a client's certificate proves, or "" if it sent none. Fails if the certificate is no login,
  /// has expired since, or rests on an authority that `current` lacks. Needs established().
  Result<std::string> certified_user(const TlsContext& current, std::chrono::sys_seconds now) const;
  /// Returns the names and addresses in the other side's certificate.
  std::vector<std::string> certified_hosts() const;

 private:
  struct State;
  explicit TlsSession(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace starling::security
