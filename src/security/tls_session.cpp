#include <openssl/err.h>

#include <algorithm>
#include <utility>

#include "base/byte_order.hpp"
#include "base/ensure.hpp"
#include "base/release.hpp"
#include "security/hosts.hpp"
#include "security/tls.hpp"
#include "security/tls_settings.hpp"

namespace starling::security {

/// The caller's buffers during one call. OpenSSL reads and appends to them directly.
struct CallBuffers {
  BytesView input;
  Bytes* output{};
};

namespace {

constexpr std::size_t record_header_bytes = SSL3_RT_HEADER_LENGTH;
constexpr std::size_t message_header_bytes = 4;
constexpr std::size_t record_bytes_max = SSL3_RT_MAX_PLAIN_LENGTH;
/// Well below AES-GCM's limit of 2^24.5 full records per key (RFC 8446, 5.5), which OpenSSL does not enforce.
constexpr std::uint64_t bytes_per_key = std::uint64_t{1} << 36;

int read_input(BIO* bio, char* into, std::size_t size, std::size_t* count) {
  BytesView& input = static_cast<CallBuffers*>(BIO_get_data(bio))->input;
  BIO_clear_retry_flags(bio);
  *count = input.copy(into, size);
  input.remove_prefix(*count);
  if (*count == 0) BIO_set_retry_read(bio);
  return *count > 0 ? 1 : 0;
}

int write_output(BIO* bio, const char* bytes, std::size_t size, std::size_t* count) {
  static_cast<CallBuffers*>(BIO_get_data(bio))->output->append(bytes, size);
  *count = size;
  return 1;
}

BIO* new_bio(CallBuffers& buffers) {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "starling buffers");
    ensure(made != nullptr, "out of memory");
    BIO_meth_set_read_ex(made, read_input);
    BIO_meth_set_write_ex(made, write_output);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  BIO* const bio = BIO_new(method);
  ensure(bio != nullptr, "out of memory");
  BIO_set_data(bio, &buffers);
  BIO_set_init(bio, 1);
  return bio;
}

}  // namespace

struct TlsSession::State {
  void create_ssl();
  /// Buffers an accepted connection's input and passes it to OpenSSL one checked record at a time, until the handshake
  /// is complete. OpenSSL alone would allocate 170 KiB for a ClientHello on the word of its first four bytes.
  Result<> accept_records(BytesView received, Bytes& plaintext);
  bool fits_hello_limit(BytesView fragment);
  Result<> advance_handshake();
  Result<> decrypt(Bytes& plaintext);
  /// Interprets a call that returned `status` without finishing. It is no failure if it waits for input.
  Result<> stopped(int status);
  Result<> fail_with(Error cause);

  Handshake handshake;
  CallBuffers buffers;
  Owned<SSL, SSL_free> ssl;  ///< null on an accepted connection until its first record is complete
  Bytes pending;             ///< an incomplete record of the handshake
  std::size_t hello_left{};  ///< bytes of the current ClientHello that later records will bring
  std::uint64_t sent_under_key{};
  std::optional<Error> error;
  bool accepting{};
  bool in_application{};  ///< other code may use OpenSSL on this thread
  bool heard{};
  bool established{};
  bool ended{};
  bool closed{};
};

void TlsSession::State::create_ssl() {
  ssl.reset(SSL_new(handshake.settings->context.get()));
  ensure(ssl != nullptr, "out of memory");
  BIO* const bio = new_bio(buffers);
  SSL_set_bio(ssl.get(), bio, bio);
  SSL_set_app_data(ssl.get(), &handshake);
  if (accepting)
    SSL_set_accept_state(ssl.get());
  else
    SSL_set_connect_state(ssl.get());
}

Result<> TlsSession::State::accept_records(BytesView received, Bytes& plaintext) {
  const auto too_large = [&] {
    return fail_with({ErrorCode::malformed, "the other side's TLS handshake is malformed, or has a message over " +
                                                std::to_string(handshake_bytes_max) + " bytes"});
  };
  const Bytes joined_input = std::exchange(pending, {}).append(received);
  BytesView rest = joined_input;
  while (!established && rest.size() >= record_header_bytes) {
    const std::size_t length = from_big_endian(rest.substr(3, 2));
    if (length > handshake_bytes_max) return too_large();
    if (rest.size() < record_header_bytes + length) break;
    buffers.input = rest.substr(0, record_header_bytes + length);
    rest.remove_prefix(buffers.input.size());
    if (starts_tls(buffers.input.front()) && !fits_hello_limit(buffers.input.substr(record_header_bytes)))
      return too_large();
    if (Result<> advanced = advance_handshake(); !advanced) return advanced;
  }
  if (!established) {
    pending = rest;
    return {};
  }
  buffers.input = rest;
  return decrypt(plaintext);
}

bool TlsSession::State::fits_hello_limit(BytesView fragment) {
  if (hello_left == 0) {
    if (fragment.size() < message_header_bytes) return false;
    hello_left = message_header_bytes + from_big_endian(fragment.substr(1, 3));
  }
  if (hello_left > handshake_bytes_max || fragment.size() > hello_left) return false;
  hello_left -= fragment.size();
  return true;
}

Result<> TlsSession::State::advance_handshake() {
  const OpenSslScope scope;
  if (!ssl) create_ssl();
  const int status = SSL_do_handshake(ssl.get());
  established = status == 1;
  return established ? Result<>() : stopped(status);
}

Result<> TlsSession::State::decrypt(Bytes& plaintext) {
  if (in_application) ERR_clear_error();  // SSL_get_error() takes any queued error for this session's
  while (!ended) {
    const std::size_t available = buffers.input.size() + static_cast<std::size_t>(SSL_pending(ssl.get()));
    if (available == 0) break;
    const std::size_t before = plaintext.size(), space = std::min(available, record_bytes_max);
    resize_for_overwrite(plaintext, before + space);
    std::size_t count = 0;
    const int status = SSL_read_ex(ssl.get(), plaintext.data() + before, space, &count);
    plaintext.resize(before + (status == 1 ? count : 0));
    if (status != 1) return stopped(status);
  }
  return {};
}

Result<> TlsSession::State::stopped(int status) {
  const int cause = SSL_get_error(ssl.get(), status);
  if (cause == SSL_ERROR_WANT_READ) return {};
  const OpenSslScope scope(OpenSslScope::Errors::keep);
  if (cause != SSL_ERROR_ZERO_RETURN) return fail_with(explain_failure(handshake));
  ended = true;
  return established ? Result<>() : fail_with({ErrorCode::malformed, "the other side has ended the TLS handshake"});
}

Result<> TlsSession::State::fail_with(Error cause) {
  ssl.reset();
  release(pending);
  return std::unexpected(error.emplace(std::move(cause)));
}

TlsSession::TlsSession(std::unique_ptr<State> state) : state_(std::move(state)) {}
TlsSession::TlsSession(TlsSession&&) noexcept = default;
TlsSession& TlsSession::operator=(TlsSession&&) noexcept = default;
TlsSession::~TlsSession() = default;

TlsSession TlsSession::accept(const TlsContext& context) {
  ensure(context.settings_->role != TlsSettings::Role::client, "a client's context cannot accept");
  auto state = std::make_unique<State>();
  state->handshake.settings = context.settings_;
  state->accepting = true;
  return TlsSession(std::move(state));
}

TlsSession TlsSession::connect(const TlsContext& context, Bytes& ciphertext, std::span<const std::string> hosts,
                               std::string_view cluster_name) {
  const TlsSettings& settings = *context.settings_;
  ensure(settings.role != TlsSettings::Role::client_port, "a client port's context cannot connect");
  const OpenSslScope scope;
  auto state = std::make_unique<State>();
  state->handshake.settings = context.settings_;
  state->create_ssl();
  if (settings.role == TlsSettings::Role::client) {
    std::vector<std::string>& expected = state->handshake.hosts;
    expected.assign(hosts.begin(), hosts.end());
    std::string server_name = hosts.empty() ? "" : hosts.front();
    if (!settings.fingerprints.empty()) {
      expected.assign(1, std::string(cluster_host_name));
      server_name = cluster_name;
    }
    // SNI carries no addresses.
    if (!server_name.empty() && !is_ip_address(server_name))
      SSL_set_tlsext_host_name(state->ssl.get(), server_name.c_str());
    state->in_application = true;
  }
  state->buffers.output = &ciphertext;
  (void)state->advance_handshake();  // receive() returns any error
  return TlsSession(std::move(state));
}

Result<> TlsSession::receive(BytesView received, Bytes& plaintext, Bytes& ciphertext) {
  State& state = *state_;
  if (state.error) return std::unexpected(*state.error);
  state.buffers = {received, &ciphertext};
  if (state.established) return state.decrypt(plaintext);
  if (received.empty()) return {};
  const bool is_alert = received.front() == SSL3_RT_ALERT && !state.accepting;
  if (!std::exchange(state.heard, true) && !starts_tls(received.front()) && !is_alert)
    return state.fail_with(explain_plaintext(*state.handshake.settings, state.accepting));
  if (state.accepting) return state.accept_records(received, plaintext);
  if (Result<> advanced = state.advance_handshake(); !advanced || !state.established) return advanced;
  return state.decrypt(plaintext);
}

Result<> TlsSession::send(BytesView plaintext, Bytes& ciphertext) {
  State& state = *state_;
  if (state.error) return std::unexpected(*state.error);
  if (plaintext.empty()) return {};
  if (!state.established || state.closed) return fail(ErrorCode::connection_lost, "the TLS session is not open");
  if (state.sent_under_key >= bytes_per_key) update_key(ciphertext);
  state.sent_under_key += plaintext.size() + 32;  // padding to a block, and the tag's block
  state.buffers = {{}, &ciphertext};
  if (plaintext.size() > record_bytes_max) ciphertext.reserve(ciphertext.size() + plaintext.size() / 512 * 513 + 1024);
  std::size_t count = 0;
  if (state.in_application) ERR_clear_error();
  if (SSL_write_ex(state.ssl.get(), plaintext.data(), plaintext.size(), &count) == 1) return {};
  const OpenSslScope scope(OpenSslScope::Errors::keep);
  return state.fail_with(explain_failure(state.handshake));
}

void TlsSession::update_key(Bytes& ciphertext) {
  State& state = *state_;
  if (state.error || !state.established || state.closed) return;
  const OpenSslScope scope;
  state.buffers = {{}, &ciphertext};
  if (SSL_key_update(state.ssl.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1 && SSL_do_handshake(state.ssl.get()) == 1)
    state.sent_under_key = 0;
}

void TlsSession::close(Bytes& ciphertext) {
  State& state = *state_;
  if (state.error || !state.established || std::exchange(state.closed, true)) return;
  const OpenSslScope scope;
  state.buffers = {{}, &ciphertext};
  SSL_shutdown(state.ssl.get());
}

bool TlsSession::established() const { return state_->established; }
bool TlsSession::ended() const { return state_->ended; }
std::optional<NodeId> TlsSession::peer_id() const { return established() ? state_->handshake.peer : std::nullopt; }

const std::string& TlsSession::fingerprint() const {
  static const std::string none;
  const Handshake& handshake = state_->handshake;
  if (!established()) return none;
  return handshake.settings->role == TlsSettings::Role::client_port ? handshake.presented : handshake.verified;
}

bool TlsSession::trusted_by(const ClusterKeys& keys) const {
  const auto is_kept = [&](const std::string& fingerprint) {
    return fingerprint.empty() || std::ranges::contains(keys, fingerprint, &ClusterKey::fingerprint);
  };
  const Handshake& handshake = state_->handshake;
  // An unfinished handshake may yet use any key of its context.
  if (!established()) return std::ranges::all_of(handshake.settings->fingerprints, is_kept);
  return is_kept(handshake.presented) && is_kept(handshake.verified);
}

Result<std::string> TlsSession::certified_user(const TlsContext& current, std::chrono::sys_seconds now) const {
  ensure(established(), "only a finished handshake proves that the client has its certificate's key");
  const std::optional<ClientCertificate>& client = state_->handshake.client;
  return client ? client->user_at(*current.settings_, now) : std::string();
}

std::vector<std::string> TlsSession::certified_hosts() const {
  const OpenSslScope scope;
  const X509* const certificate = state_->ssl ? SSL_get0_peer_certificate(state_->ssl.get()) : nullptr;
  return established() && certificate != nullptr ? hosts_in(*certificate) : std::vector<std::string>();
}

}  // namespace starling::security
