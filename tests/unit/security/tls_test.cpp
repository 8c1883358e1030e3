#include "security/tls.hpp"

#include <malloc.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "fixtures.hpp"
#include "security/hosts.hpp"
#include "security/x509.hpp"

namespace starling::security {
namespace {

using Hosts = std::vector<std::string>;

TlsContext peer(const ClusterKeys& keys, std::uint64_t id) { return TlsContext::for_peers(keys, NodeId{id}).value(); }
TlsContext client_port(const ClusterKeys& keys, const std::optional<OperatorCertificate>& own = {}) {
  return TlsContext::for_client_port(keys, {}, own).value();
}
TlsContext trusting(const std::string& ca) { return TlsContext::for_client({"", "token", ca, {}}).value(); }

struct End {
  Bytes out, received;
  std::optional<TlsSession> session;
  Result<> result;

  void take(End& other, std::size_t piece) {
    const Bytes bytes = std::exchange(other.out, {});
    for (std::size_t at = 0; at < bytes.size() && result; at += piece)
      result = session->receive(BytesView(bytes).substr(at, piece), received, out);
  }
};

/// Two sessions that have exchanged everything they had to say, `piece` bytes at a time.
struct Pair {
  Pair(const TlsContext& from, const TlsContext& to, const Hosts& hosts = {}, std::size_t piece_given = 1 << 20)
      : piece(piece_given) {
    dialler.session = TlsSession::connect(from, dialler.out, hosts);
    acceptor.session = TlsSession::accept(to);
    exchange();
  }
  void exchange() {
    while (!dialler.out.empty() || !acceptor.out.empty()) {
      acceptor.take(dialler, piece);
      dialler.take(acceptor, piece);
    }
  }
  bool works() const {
    return dialler.result && acceptor.result && dialler.session->established() && acceptor.session->established();
  }

  std::size_t piece;
  End dialler, acceptor;
};

/// A self-signed certificate for kv.example.com, with the subject that the test chooses.
struct SelfSigned {
  explicit SelfSigned(const X509_NAME* subject = nullptr, const char* expiry = "20990101000000Z") {
    const KeyPtr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
    const CertificatePtr made(X509_new());
    X509_set_version(made.get(), X509_VERSION_3);
    X509_set_pubkey(made.get(), key.get());
    ASN1_TIME_set_string_X509(X509_getm_notBefore(made.get()), "20000101000000Z");
    ASN1_TIME_set_string_X509(X509_getm_notAfter(made.get()), expiry);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(made.get()), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>("kv"), -1, -1, 0);
    if (subject != nullptr) X509_set_subject_name(made.get(), subject);
    X509_set_issuer_name(made.get(), X509_get_subject_name(made.get()));
    const Owned<X509_EXTENSION, X509_EXTENSION_free> names(
        X509V3_EXT_nconf_nid(nullptr, nullptr, NID_subject_alt_name, "DNS:kv.example.com,IP:192.0.2.1"));
    X509_add_ext(made.get(), names.get(), -1);
    X509_sign(made.get(), key.get(), EVP_sha256());
    certificate = to_pem(*made);
    private_key = to_pem(*key);
  }
  OperatorCertificate parsed() const { return OperatorCertificate::parse(certificate, private_key).value(); }

  std::string certificate, private_key;
};

TEST_CASE("peers prove their ids and exchange bytes, however these are split") {
  for (const std::size_t piece : {1, 7, 1000, 1 << 20}) {
    Pair pair(peer({old_key()}, 1), peer({old_key()}, 2), {}, piece);
    REQUIRE(pair.works());
    CHECK(pair.dialler.session->peer_id() == NodeId{2});
    CHECK(pair.acceptor.session->peer_id() == NodeId{1});
    const Bytes large(40'000, 'x');
    REQUIRE(pair.dialler.session->send("secret", pair.dialler.out));
    CHECK(pair.dialler.out.size() == 6 + 22);
    CHECK_FALSE(pair.dialler.out.contains("secret"));
    pair.dialler.session->update_key(pair.dialler.out);
    REQUIRE(pair.dialler.session->send(large, pair.dialler.out));
    pair.dialler.session->close(pair.dialler.out);
    pair.exchange();
    CHECK(pair.acceptor.received == "secret" + large);
    CHECK(pair.acceptor.session->ended());
    REQUIRE(pair.acceptor.session->send("answer", pair.acceptor.out));
    pair.exchange();
    CHECK(pair.dialler.received == "answer");
    CHECK(pair.works());
  }
}

TEST_CASE("a request may arrive together with the end of the handshake") {
  End client, node;
  client.session = TlsSession::connect(trusting(old_key().ca_pem()), client.out);
  node.session = TlsSession::accept(client_port({old_key()}));
  node.take(client, 1 << 20);
  client.take(node, 1 << 20);
  REQUIRE(client.session->send(Bytes(20'000, 'x'), client.out));
  node.take(client, 1 << 20);
  CHECK(node.received.size() == 20'000);
  CHECK(node.out.empty());  // no session tickets
  CHECK_FALSE(node.session->peer_id());
}

TEST_CASE("errors that the application left in OpenSSL's queue do not disturb a client") {
  Pair pair(trusting(old_key().ca_pem()), client_port({old_key()}));
  REQUIRE(pair.acceptor.session->send("answer", pair.acceptor.out));
  for (const char& byte : pair.acceptor.out) {
    ERR_raise(ERR_LIB_SSL, SSL_R_VERSION_TOO_LOW);
    REQUIRE(pair.dialler.session->receive({&byte, 1}, pair.dialler.received, pair.dialler.out));
  }
  CHECK(pair.dialler.received == "answer");
  ERR_raise(ERR_LIB_SSL, SSL_R_VERSION_TOO_LOW);
  check_fails(pair.dialler.session->receive(pair.acceptor.out, pair.dialler.received, pair.dialler.out), "record mac");
}

TEST_CASE("hosts are normalised for a certificate, or refused") {
  CHECK(certificate_host(" DB-1.Example.:443 ").value() == "db-1.example");
  CHECK(certificate_host("[fd00::1]:443").value() == "fd00::1");
  CHECK(certificate_host("fd00::1").value() == "fd00::1");
  CHECK(certificate_host("*.example.com").value() == "*.example.com");
  for (const char* entry : {"", "*", "*.com", "a*.example.com", ".example.com", "a..b", "a,DNS:b", "10.0.0.0/8"})
    CHECK_FALSE(certificate_host(entry));
}

TEST_CASE("a changed record ends the session") {
  Pair pair(peer({old_key()}, 1), peer({old_key()}, 2));
  REQUIRE(pair.dialler.session->send("secret", pair.dialler.out));
  pair.dialler.out[7] ^= 1;
  pair.exchange();
  CHECK_FALSE(pair.acceptor.result);
  CHECK(pair.acceptor.received.empty());
  CHECK_FALSE(pair.acceptor.session->send("x", pair.acceptor.out));
}

TEST_CASE("two sides connect at every step of a rotation at which they share a key") {
  const std::vector<ClusterKeys> files{{old_key()}, {old_key(), next_key()}, {next_key(), old_key()}, {next_key()}};
  for (const ClusterKeys& from : files) {
    for (const ClusterKeys& to : files) {
      const bool shared = from.size() == 2 || to.size() == 2 || from == to;
      CHECK(Pair(peer(from, 1), peer(to, 2)).works() == shared);
      const Pair client(trusting(ca_pem(from)), client_port(to));
      CHECK(client.works() == shared);
      CHECK(client.dialler.session->fingerprint() == client.acceptor.session->fingerprint());
    }
  }
  const Pair both(peer(files[1], 1), peer(files[1], 2));
  CHECK(both.acceptor.session->trusted_by({old_key()}));
  CHECK_FALSE(both.acceptor.session->trusted_by({next_key()}));
  CHECK_FALSE(TlsSession::accept(peer(files[1], 1)).trusted_by({next_key()}));
}

TEST_CASE("both sides of a key mismatch name both fingerprints") {
  const std::string a = old_key().fingerprint(), b = next_key().fingerprint();
  const Pair peers(peer({old_key()}, 1), peer({next_key()}, 2));
  check_fails(peers.dialler.result, "the other side has cluster key " + b + ", but this node has " + a + "; give all");
  check_fails(peers.acceptor.result, "the other side has cluster key " + a + ", but this node has " + b + "; give all");
  CHECK(peers.acceptor.result.error().code == ErrorCode::unauthenticated);
  const Pair client(trusting(old_key().ca_pem()), client_port({next_key()}));
  check_fails(client.dialler.result, "cluster key " + b + ", but the login trusts " + a);
  check_fails(client.acceptor.result, "trusts cluster key " + a + ", but this node has " + b);
}

TEST_CASE("neither a client nor a client port passes as a peer") {
  const Pair client(trusting(old_key().ca_pem()), peer({old_key()}, 2));
  check_fails(client.dialler.result, "port for peers");
  CHECK_FALSE(client.acceptor.session->established());
  check_fails(Pair(peer({old_key()}, 1), client_port({old_key()})).dialler.result, "not a peer's");
  // An operator's certificate, even with a peer's subject.
  const Identity real = issue_for_peer(old_key().authority(), NodeId{2}).value();
  const SelfSigned forged(X509_get_subject_name(real.certificate.get()));
  const Pair pair(peer({old_key()}, 1), client_port({old_key()}, forged.parsed()));
  check_fails(pair.dialler.result, "peers need cluster key " + old_key().fingerprint());
  CHECK_FALSE(pair.dialler.session->peer_id());
}

TEST_CASE("a peer port refuses a dialler that accepts its certificate but has no peer's certificate") {
  const Identity for_clients = issue_for_client_port(old_key().authority(), {}).value();
  const Identity of_another_key = issue_for_peer(next_key().authority(), NodeId{1}).value();
  for (const Identity* identity : {static_cast<const Identity*>(nullptr), &for_clients, &of_another_key}) {
    const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
    const Owned<SSL, SSL_free> ssl(SSL_new(context.get()));
    if (identity != nullptr)
      REQUIRE(SSL_use_cert_and_key(ssl.get(), identity->certificate.get(), identity->key.get(), nullptr, 1) == 1);
    SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    TlsSession node = TlsSession::accept(peer({old_key()}, 2));
    Result<> result;
    for (int flight = 0; flight < 2; ++flight) {
      CHECK((SSL_connect(ssl.get()) == 1) == (flight == 1));
      Bytes bytes(8192, 0), plaintext, reply;
      bytes.resize(static_cast<std::size_t>(BIO_read(SSL_get_wbio(ssl.get()), bytes.data(), 8192)));
      result = node.receive(bytes, plaintext, reply);
      BIO_write(SSL_get_rbio(ssl.get()), reply.data(), static_cast<int>(reply.size()));
    }
    REQUIRE_FALSE(result);
    CHECK(result.error().code == ErrorCode::unauthenticated);
    CHECK_FALSE(node.established());
    CHECK_FALSE(node.peer_id());
  }
}

TEST_CASE("the operator's certificate is served unless the client asks for the cluster's") {
  const SelfSigned own;
  const TlsContext port = client_port({old_key()}, own.parsed());
  CHECK(Pair(trusting(old_key().ca_pem()), port, {"kv.example.com"}).works());
  CHECK(Pair(trusting(own.certificate), port, {"192.0.2.1"}).works());
  const Pair learnt(trusting(own.certificate), port, {"192.0.2.9", "kv.example.com"});
  CHECK(learnt.works());
  CHECK(learnt.acceptor.session->trusted_by({next_key()}));
  check_fails(Pair(trusting(own.certificate), port, {"example.com"}).dialler.result, "not valid for example.com");
  CHECK_FALSE(Pair(trusting(own.certificate), port, {}).works());
  check_fails(Pair(trusting(SelfSigned().certificate), port, {"kv.example.com"}).dialler.result, "check `ca`");
}

TEST_CASE("an operator's certificate tells its expiry, and needs its own key") {
  using namespace std::chrono;
  const SelfSigned expired(nullptr, "20010203000000Z");
  CHECK(expired.parsed().expires() == sys_days(2001y / February / 3));
  CHECK(expired.parsed().subject() == "CN=kv");
  const Pair pair(trusting(expired.certificate), client_port({old_key()}, expired.parsed()), {"kv.example.com"});
  check_fails(pair.dialler.result, "expired");
  check_fails(OperatorCertificate::parse(expired.certificate, SelfSigned().private_key), "does not belong");
  check_fails(OperatorCertificate::parse(expired.private_key, expired.certificate), "no PEM certificate");
  check_fails(TlsContext::for_client({"", "token", "/etc/ca.pem", {}}), "not a path");
}

TEST_CASE("certificates verify strictly whatever the clock says, and list only well-formed hosts") {
  const Authority& authority = old_key().authority();
  const Hosts hosts{"db1.example.com.", "10.0.0.1", "fd00::1", "localhost", "a,DNS:b", "", "fe80::1%eth0"};
  const Identity for_clients = issue_for_client_port(authority, hosts).value();
  const Identity for_peers = issue_for_peer(authority, NodeId{1}).value();
  const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  X509_STORE_add_cert(store.get(), authority.identity.certificate.get());
  for (const Identity* identity : {&authority.identity, &for_clients, &for_peers}) {
    for (const std::time_t now : {std::time_t{1}, std::time_t{1} << 36}) {
      const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
      X509_STORE_CTX_init(check.get(), store.get(), identity->certificate.get(), nullptr);
      X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_X509_STRICT | X509_V_FLAG_CHECK_SS_SIGNATURE);
      X509_STORE_CTX_set_time(check.get(), 0, now);
      CHECK(X509_verify_cert(check.get()) == 1);
    }
  }
  X509* const certificate = for_clients.certificate.get();
  for (const char* name : {"starling.cluster", "localhost", "db1.example.com"})
    CHECK(X509_check_host(certificate, name, 0, 0, nullptr) == 1);
  for (const char* address : {"127.0.0.1", "::1", "10.0.0.1", "fd00::1"})
    CHECK(X509_check_ip_asc(certificate, address, 0) == 1);
  CHECK(X509_check_host(certificate, "b", 0, 0, nullptr) == 0);
}

TEST_CASE("another side without TLS is named as such") {
  Bytes plaintext, out;
  check_fails(TlsSession::accept(peer({old_key()}, 1)).receive("GET /", plaintext, out), "does not speak TLS");
  TlsSession client = TlsSession::connect(trusting(old_key().ca_pem()), out);
  CHECK(starts_tls(out.front()));
  check_fails(client.receive("\x94\x01", plaintext, out), "does not speak TLS");
}

TEST_CASE("a large handshake is refused by its header") {
  const TlsContext port = client_port({old_key()});
  Bytes plaintext, out;
  check_fails(TlsSession::accept(port).receive(Bytes("\x16\3\1\x40\0", 5), plaintext, out), "8192");
  check_fails(TlsSession::accept(port).receive(Bytes("\x16\3\1\0\4\1\2\0\0", 9), plaintext, out), "8192");
  CHECK_FALSE(TlsSession::accept(port).receive(Bytes("\x16\3\1\0\1\1", 6), plaintext, out));
}

TEST_CASE("a session that has not logged in holds little memory") {
  constexpr std::size_t count = 50;
  const TlsContext port = client_port({old_key()}), client = trusting(old_key().ca_pem());
  const auto bytes_each = [&](auto make) {
    make();  // OpenSSL fills its caches
    std::vector<TlsSession> sessions;
    const std::size_t before = mallinfo2().uordblks;
    while (sessions.size() < count) sessions.push_back(make());
    return (std::max(before, mallinfo2().uordblks) - before) / count;
  };
  const auto after_hello = [&] {
    Bytes hello, plaintext, reply;
    (void)TlsSession::connect(client, hello);
    TlsSession session = TlsSession::accept(port);
    REQUIRE(session.receive(hello, plaintext, reply));
    return session;
  };
  CHECK(bytes_each([&] { return TlsSession::accept(port); }) < 1024);
  CHECK(bytes_each(after_hello) < 52 * 1024);
  CHECK(bytes_each([&] { return *std::move(Pair(client, port).acceptor.session); }) < 24 * 1024);
}

TEST_CASE("a ClientHello may span records") {
  End client, node;
  client.session = TlsSession::connect(trusting(old_key().ca_pem()), client.out);
  node.session = TlsSession::accept(client_port({old_key()}));
  const Bytes hello = std::exchange(client.out, {}).substr(5);
  for (std::size_t at = 0; at < hello.size(); at += 50) {
    const Bytes fragment = hello.substr(at, 50);
    client.out.append("\x16\3\1\0", 4).append(1, static_cast<char>(fragment.size())).append(fragment);
  }
  node.take(client, 1 << 20);
  client.take(node, 1 << 20);
  CHECK(client.session->established());
}

}  // namespace
}  // namespace starling::security
