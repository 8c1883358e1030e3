#include "transport/connections.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace starling::connections_tests {

using namespace transport;

namespace {

const Address ours = *parse_address("10.0.0.5:1");
const Address theirs = *parse_address("10.0.0.6:1");
const Address elsewhere = *parse_address("10.0.0.7:1");
constexpr std::uint64_t keepalive_ping = ~std::uint64_t{0};
constexpr std::uint64_t retire_ping = keepalive_ping - 1;

/// Records the activity on a fake socket.
struct Made {
  Address to;
  Connection* connection = nullptr;
  Bytes output;
  Packets packets;
  bool closing = false;
  bool gone = false;
  std::optional<NodeId> proven_id{};
  bool allowed = true;
  bool begun_tls = false;
  std::vector<std::string> unused_keys{};
};

class FakeSocket final : public Socket {
 public:
  explicit FakeSocket(Made& made) : made_(made) {}
  ~FakeSocket() override { made_.gone = true; }
  void serve(Connection& connection) override { made_.connection = &connection; }
  Bytes& output() override { return made_.output; }
  void touch() override {}
  std::size_t unsent() const override { return 0; }
  std::size_t unacknowledged() const override { return 0; }
  Packets packets() const override { return made_.packets; }
  void close_when_sent() override { made_.closing = true; }
  std::optional<NodeId> proven_id() const override { return made_.proven_id; }
  bool has_begun_tls() const override { return made_.begun_tls; }
  bool is_allowed() const override { return made_.allowed; }
  std::vector<std::string> unused_keys() const override { return made_.unused_keys; }

 private:
  Made& made_;
};

/// Node 5 with a passive driver.
struct Node : Driver {
  Instant now() const override { return time; }
  std::unique_ptr<Socket> dial(const Address& to) override { return make(to); }
  void deliver(NodeId from, wire::Message&& message) override { tell(port::MessageArrived{from, std::move(message)}); }
  void tell(port::Event&& event) override { told.push_back(std::move(event)); }
  void notice(const port::Notice& notice) override { notices.push_back(notice); }
  void log(port::Severity, std::string_view) override {}

  std::unique_ptr<Socket> make(const Address& to) {
    made.push_back({.to = to, .output = {}, .packets = {}});
    return std::make_unique<FakeSocket>(made.back());
  }
  /// Simulates an incoming connection.
  Made& connect(const Address& from) {
    connections.accept(make(from), from);
    return made.back();
  }
  void send_hello(const Made& socket, std::uint64_t node, Generation generation = Generation{1},
                  const Address& peer = theirs, bool is_probe = false) {
    Bytes frame;
    const std::size_t at = wire::begin_frame(frame);
    frame +=
        wire::encode(wire::Hello{.node = NodeId{node}, .generation = generation, .peer = peer, .is_probe = is_probe});
    wire::finish_frame(frame, at);
    socket.connection->on_bytes(frame);
  }
  static void receive(const Made& socket, const wire::Message& message) {
    Bytes frame;
    Connection::append_frame(message, frame);
    socket.connection->on_bytes(frame);
  }
  static bool has_sent(const Made& socket, const wire::Message& message) {
    Bytes frame;
    Connection::append_frame(message, frame);
    return socket.output.find(frame) != Bytes::npos;
  }
  void pass(Duration duration) {
    for (const Instant end = time + duration; time < end; connections.tick()) time = time + 250ms;
  }
  template <class Kind>
  auto count() const {
    return std::ranges::count_if(told, [](const auto& event) { return std::holds_alternative<Kind>(event); });
  }

  Instant time{1s};
  std::deque<Made> made;
  std::vector<port::Event> told;
  std::vector<port::Notice> notices;
  Connections connections{*this, {.node = NodeId{5}, .generation = Generation{1}, .peer = ours}};
};

}  // namespace

TEST_CASE_FIXTURE(Node, "a dial to an address that the node has left is not waited for") {
  connections.introduce(NodeId{6}, elsewhere);
  CHECK(connections.send(NodeId{6}, wire::StreamPing{1}) > 0);
  connections.introduce(NodeId{6}, theirs);
  REQUIRE(made.size() == 2);
  CHECK(made[1].to == theirs);
  pass(250ms);
  CHECK(made[0].gone);
  made[1].connection->on_connected();
  send_hello(made[1], 6);
  CHECK(connections.up() == 1);
  CHECK(count<port::PeerDisconnected>() == 0);
}

TEST_CASE_FIXTURE(Node,
                  "the smaller id turns the other's dial away for its own, but not for long if that is not answered") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  Made& early = connect(theirs);
  send_hello(early, 6);
  CHECK(early.closing);
  CHECK(early.output.empty());
  CHECK(connections.up() == 0);
  pass(750ms);
  Made& late = connect(theirs);
  send_hello(late, 6);
  CHECK_FALSE(late.closing);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a node whose dial was turned away waits for the other's, and dials again if none comes") {
  connections.introduce(NodeId{4}, theirs);
  connections.send(NodeId{4}, wire::StreamPing{1});
  made[0].connection->on_connected();
  made[0].connection->on_broken("the other side closed the connection");
  CHECK(connections.send(NodeId{4}, wire::StreamPing{2}) > 0);
  CHECK(count<port::PeerDisconnected>() == 0);
  pass(250ms);
  REQUIRE(made.size() == 2);
  made[1].connection->on_connected();
  send_hello(made[1], 4);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "nothing that an earlier process of a peer has sent arrives after a later one has connected") {
  Generation later{2};
  SUBCASE("it has restarted") {}
  SUBCASE("it was rolled back") { later = Generation{1}; }
  const Made& earlier = connect(theirs);
  send_hello(earlier, 6);
  send_hello(connect(theirs), 6, later);
  receive(earlier, wire::MergeRequest{});
  CHECK(count<port::MessageArrived>() == 0);
  CHECK(count<port::PeerDisconnected>() == 1);
  pass(250ms);
  CHECK(earlier.gone);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a dial that is not answered is given up, told, and tried again") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  pass(10s);
  CHECK(count<port::PeerDisconnected>() > 2);
  CHECK(made.size() > 3);
  CHECK(made.size() < 10);
  CHECK(std::ranges::count(made, true, &Made::gone) + 1 >= std::ssize(made));
}

TEST_CASE_FIXTURE(Node, "a forgotten peer is dialled no more, but keeps an open connection") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  while (count<port::PeerDisconnected>() == 0) pass(250ms);
  connections.forget(NodeId{6});
  const std::size_t dials = made.size();
  pass(10s);
  CHECK(made.size() == dials);

  send_hello(connect(theirs), 6);
  connections.forget(NodeId{6});
  CHECK(connections.send(NodeId{6}, wire::StreamPing{2}) > 0);
  CHECK(has_sent(made.back(), wire::StreamPing{2}));
}

TEST_CASE_FIXTURE(Node, "a connection that answered once and is silent then is given up and dialled anew") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  made[0].connection->on_connected();
  send_hello(made[0], 6);
  Bytes answer;
  Connection::append_frame(wire::StreamAck{~std::uint64_t{0}}, answer);
  made[0].connection->on_bytes(answer);
  CHECK(count<port::MessageArrived>() == 0);
  pass(1s);
  CHECK(connections.up() == 1);
  pass(1s);
  CHECK(connections.up() == 0);
  CHECK(count<port::PeerDisconnected>() == 1);
  pass(250ms);
  CHECK(made.size() == 2);
  CHECK(made[0].gone);
}

TEST_CASE_FIXTURE(Node, "what is sent to a node that nothing is known of is told as disconnected") {
  CHECK(connections.send(NodeId{9}, wire::StreamPing{1}) == 0);
  CHECK(count<port::PeerDisconnected>() == 1);
  CHECK(made.empty());
}

TEST_CASE_FIXTURE(Node, "a forwarded write that never left is refused before the connection is told to be gone") {
  const auto refused = [&](std::size_t at, std::uint64_t request) {
    REQUIRE(at + 1 < told.size());
    const auto* arrived = std::get_if<port::MessageArrived>(&told[at]);
    REQUIRE(arrived != nullptr);
    CHECK(arrived->from == NodeId{6});
    const auto* reply = std::get_if<wire::ForwardReply>(&arrived->message);
    REQUIRE(reply != nullptr);
    CHECK(reply->request == wire::RequestId{request});
    REQUIRE(reply->result.error);
    CHECK(reply->result.error->code == ErrorCode::unavailable);
    CHECK(std::holds_alternative<port::PeerDisconnected>(told[at + 1]));
  };
  connections.introduce(NodeId{6}, theirs);
  CHECK(connections.send(NodeId{6}, wire::ForwardWrite{.request = {1}}) > 0);
  CHECK(told.empty());
  made[0].connection->on_broken("connection refused");
  refused(0, 1);
  CHECK(connections.send(NodeId{6}, wire::ForwardWrite{.request = {2}}) == 0);
  refused(2, 2);
}

TEST_CASE_FIXTURE(Node, "a forwarded write that was sent is answered by nothing but its replica") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::ForwardWrite{.request = {1}});
  made[0].connection->on_connected();
  send_hello(made[0], 6);
  made[0].connection->on_broken("connection reset");
  CHECK(count<port::MessageArrived>() == 0);
  CHECK(count<port::PeerDisconnected>() == 1);
}

TEST_CASE_FIXTURE(
    Node, "what is sent to an address is read there, though a copy of that node's directory has the connection") {
  send_hello(connect(elsewhere), 6, Generation{2}, elsewhere);
  REQUIRE(connections.up() == 1);
  const std::size_t said = made[0].output.size();
  connections.send(theirs, wire::StreamPing{7});
  REQUIRE(made.size() == 2);
  made[1].connection->on_connected();
  const std::size_t hello = made[1].output.size();
  send_hello(made[1], 6);
  CHECK(made[1].output.size() > hello);
  CHECK(made[1].closing);
  CHECK(made[0].output.size() == said);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a node that could not be reached is dialled as soon as it is introduced anew") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  made[0].connection->on_broken("connection refused");
  CHECK(count<port::PeerDisconnected>() == 1);
  connections.introduce(NodeId{6}, elsewhere);
  REQUIRE(made.size() == 2);
  CHECK(made[1].to == elsewhere);
}

TEST_CASE_FIXTURE(Node, "a node and the address where it listens are dialled once, and both are sent what waits") {
  connections.introduce(NodeId{6}, theirs);
  std::size_t waits = connections.send(theirs, wire::StreamPing{1});
  waits += connections.send(NodeId{6}, wire::StreamPing{2});
  REQUIRE(made.size() == 1);
  made[0].connection->on_connected();
  const std::size_t hello = made[0].output.size();
  send_hello(made[0], 6);
  CHECK(made[0].output.size() == hello + waits);
  CHECK(count<port::PeerConnected>() == 1);
}

TEST_CASE_FIXTURE(Node, "a dial to another address of a connected node costs no connection at either end") {
  Made& working = connect(theirs);
  send_hello(working, 6);
  const auto says_probe = [](const Made& socket) {
    return wire::decode_hello(BytesView(socket.output).substr(sizeof(std::uint32_t))).value().is_probe;
  };
  SUBCASE("the other end dials") {
    Made& second = connect(elsewhere);
    send_hello(second, 6, Generation{1}, theirs, true);
    CHECK(says_probe(second));
    CHECK(second.closing);
  }
  SUBCASE("this end dials") {
    connections.send(elsewhere, wire::StreamPing{1});
    made[1].connection->on_connected();
    CHECK(says_probe(made[1]));
    send_hello(made[1], 6, Generation{1}, theirs, true);
    CHECK(has_sent(working, wire::StreamPing{1}));
  }
  SUBCASE("it has reached a node whose connection only this end has lost") {
    connections.send(elsewhere, wire::StreamPing{1});
    made[1].connection->on_connected();
    send_hello(made[1], 7, Generation{1}, elsewhere, true);
    made.at(2).connection->on_connected();
    CHECK_FALSE(says_probe(made[2]));
    send_hello(made[2], 7, Generation{1}, elsewhere);
    CHECK(has_sent(made[2], wire::StreamPing{1}));
  }
  CHECK_FALSE(working.closing);
  CHECK(count<port::PeerDisconnected>() == 0);
}

TEST_CASE_FIXTURE(Node, "a node is not dialled at an address where another node is connected") {
  send_hello(connect(theirs), 6);
  connections.introduce(NodeId{7}, theirs);
  connections.send(NodeId{7}, wire::StreamPing{1});
  pass(500ms);
  CHECK(made.size() == 1);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a version 1 member whose connection is silent from the start is given up") {
  connections.join(ClusterId{9});
  Bytes frame;
  const std::size_t at = wire::begin_frame(frame);
  frame += wire::encode(wire::Hello{.newest = 1, .cluster = {9}, .node = {6}, .generation = {1}, .peer = theirs});
  wire::finish_frame(frame, at);
  connect(theirs).connection->on_bytes(frame);
  REQUIRE(connections.up() == 1);
  pass(5s);
  CHECK(connections.up() == 0);
}

TEST_CASE_FIXTURE(Node, "a version 1 dial that reaches a later process is repeated with the newest version") {
  const auto answer_in_version_1 = [&](Generation generation) {
    Bytes frame;
    const std::size_t at = wire::begin_frame(frame);
    frame += wire::encode(wire::Hello{.newest = 1, .node = {6}, .generation = generation, .peer = theirs});
    wire::finish_frame(frame, at);
    made.back().connection->on_connected();
    made.back().connection->on_bytes(frame);
  };
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::FlowMark{1});
  answer_in_version_1(Generation{1});
  answer_in_version_1(Generation{2});
  REQUIRE(made.size() == 3);
  SUBCASE("which was upgraded") {
    made[2].connection->on_connected();
    send_hello(made[2], 6, Generation{2});
    CHECK(has_sent(made[2], wire::FlowMark{1}));
  }
  SUBCASE("which was only restarted") {
    answer_in_version_1(Generation{2});
    answer_in_version_1(Generation{2});
  }
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a network that loses packets is a problem, though the node is connected") {
  send_hello(connect(theirs), 6);
  made[0].packets = {.sent = 100, .again = 1};
  pass(250ms);
  CHECK(connections.problems().empty());
  made[0].packets = {.sent = 110, .again = 31};
  pass(250ms);
  REQUIRE(connections.problems().size() == 1);
  CHECK(connections.problems()[0].what.find("28 of 100") != std::string::npos);
}

TEST_CASE_FIXTURE(Node, "a network that lets only small packets through is a problem before requests fail by it") {
  send_hello(connect(theirs), 6);
  made[0].packets = {.sent = 1000, .again = 2, .unanswered_retries = 2};
  pass(250ms);
  REQUIRE(connections.problems().size() == 1);
  CHECK(connections.problems()[0].what.find("never arrives") != std::string::npos);
  CHECK(connections.problems()[0].advice.find("MTU") != std::string::npos);
}

TEST_CASE_FIXTURE(Node, "once a second a connection is asked with a packet of full size, also where it is busy") {
  send_hello(connect(theirs), 6);
  Bytes word;
  Connection::append_frame(wire::StreamAck{7}, word);
  const std::size_t before = made[0].output.size();
  for (int quarter = 0; quarter < 12; ++quarter) {
    pass(250ms);
    made[0].connection->on_bytes(word);
  }
  const std::size_t asked = made[0].output.size() - before;
  CHECK(asked >= 3 * 1500);
  CHECK(asked < 4 * 1500);
}

TEST_CASE_FIXTURE(Node, "a connection that falls silent before it has answered anything is given up too") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  made[0].connection->on_connected();
  send_hello(made[0], 6);
  pass(2s);
  CHECK(connections.up() == 0);
}

TEST_CASE_FIXTURE(Node, "a hello that names another node than the certificate gets no answer") {
  Made& socket = connect(theirs);
  socket.proven_id = NodeId{7};
  send_hello(socket, 6);
  CHECK(socket.closing);
  CHECK(socket.output.empty());
  CHECK(told.empty());
}

TEST_CASE_FIXTURE(Node, "a connection that is no longer allowed drains and is dialled again, without a disconnection") {
  send_hello(connect(theirs), 6);
  made[0].allowed = false;
  pass(250ms);
  CHECK(has_sent(made[0], wire::StreamPing{retire_ping}));
  CHECK(connections.send(NodeId{6}, wire::StreamPing{1}) > 0);
  CHECK(connections.send(theirs, wire::StreamPing{2}) > 0);
  pass(1s);
  receive(made[0], wire::StreamPing{3});
  CHECK(count<port::MessageArrived>() == 1);
  CHECK_FALSE(has_sent(made[0], wire::StreamPing{1}));
  REQUIRE(made.size() == 1);

  SUBCASE("alone") {}
  SUBCASE("while the peer does the same") { receive(made[0], wire::StreamPing{retire_ping}); }
  receive(made[0], wire::StreamAck{retire_ping});
  CHECK(made[0].closing);
  made[0].connection->on_broken("the other side closed the connection");
  REQUIRE(made.size() == 2);
  made[1].connection->on_connected();
  send_hello(made[1], 6);
  CHECK(has_sent(made[1], wire::StreamPing{1}));
  CHECK(has_sent(made[1], wire::StreamPing{2}));
  CHECK(count<port::PeerDisconnected>() == 0);
}

TEST_CASE_FIXTURE(Node, "messages wait for the next connection when the peer retires one") {
  send_hello(connect(theirs), 6);
  receive(made[0], wire::StreamPing{retire_ping});
  CHECK(has_sent(made[0], wire::StreamAck{retire_ping}));
  connections.send(NodeId{6}, wire::StreamPing{1});
  SUBCASE("which comes before the old one closes") { connect(theirs); }
  SUBCASE("which comes afterwards") {
    made[0].connection->on_broken("the other side closed the connection");
    connections.send(NodeId{6}, wire::StreamPing{2});
    pass(250ms);
    connect(theirs);
  }
  SUBCASE("which this node dials if the peer does not") {
    made[0].connection->on_broken("the other side closed the connection");
    pass(500ms);
    made.back().connection->on_connected();
  }
  REQUIRE(made.size() == 2);
  send_hello(made[1], 6);
  CHECK_FALSE(has_sent(made[0], wire::StreamPing{1}));
  CHECK(has_sent(made[1], wire::StreamPing{1}));
  CHECK(count<port::PeerDisconnected>() == 0);
}

TEST_CASE_FIXTURE(Node, "a peer cannot keep a forbidden connection by talking on") {
  send_hello(connect(theirs), 6);
  made[0].allowed = false;
  for (int quarter = 0; quarter < 15 && !made[0].gone; ++quarter) {
    receive(made[0], wire::StreamPing{1});
    pass(250ms);
  }
  CHECK(made[0].gone);
  CHECK(count<port::PeerDisconnected>() == 1);
}

TEST_CASE_FIXTURE(Node, "a plain connection is retired only when both ends have a key in common") {
  send_hello(connect(theirs), 6);
  made[0].unused_keys = {"aa11", "bb22"};
  receive(made[0], wire::StreamPing{keepalive_ping, "....."});
  pass(250ms);
  CHECK(made[0].output.find("aa11 bb22...") != Bytes::npos);
  CHECK(connections.plain() == 1);
  CHECK(connections.problems().empty());

  receive(made[0], wire::StreamPing{keepalive_ping, "cc33....."});
  pass(250ms);
  CHECK_FALSE(has_sent(made[0], wire::StreamPing{retire_ping}));
  REQUIRE(connections.problems().size() == 1);
  CHECK(connections.problems()[0].what.find("key cc33 and this node has aa11 bb22") != std::string::npos);

  receive(made[0], wire::StreamPing{keepalive_ping, "cc33 bb22....."});
  pass(250ms);
  CHECK(has_sent(made[0], wire::StreamPing{retire_ping}));
}

TEST_CASE_FIXTURE(Node, "a dial that fails to authenticate is a problem until one succeeds") {
  connections.send(theirs, wire::StreamPing{1});
  made[0].connection->on_connected();
  made[0].connection->on_bytes(wire::tls_required_alert);
  made[0].connection->on_broken("the other side closed the connection");
  REQUIRE(connections.problems().size() == 1);
  CHECK(connections.problems()[0].what.find("this node has no cluster key") != std::string::npos);
  send_hello(connect(theirs), 6);
  CHECK(connections.problems().empty());
}

TEST_CASE_FIXTURE(Node, "connections without a hello are bounded and do not keep a peer out") {
  const auto open = [&] { return std::ranges::count(made, false, &Made::gone); };
  Made& early = connect(elsewhere);
  for (int i = 0; i < 100; ++i) connect(theirs);
  CHECK(open() == 65);
  send_hello(connect(theirs), 6);
  CHECK(connections.up() == 1);

  for (int i = 0; i < 400; ++i) {
    Address from = theirs;
    from.ip[14] = static_cast<std::uint8_t>(1 + i % 20);
    connect(from);
  }
  CHECK(open() == 257);
  CHECK_FALSE(early.gone);
  CHECK(connections.up() == 1);
}

TEST_CASE_FIXTURE(Node, "a lost connection is logged, unless the peer only gave up its dial") {
  send_hello(connect(theirs), 6);
  port::Severity expected = port::Severity::info;
  SUBCASE("abandoned") { expected = port::Severity::debug; }
  SUBCASE("used") { receive(made[0], wire::StreamPing{1}); }
  SUBCASE("silent") { pass(1750ms); }
  if (!made[0].gone) made[0].connection->on_broken("connection reset");
  REQUIRE(notices.size() == 1);
  CHECK(notices[0].severity == expected);
}

TEST_CASE_FIXTURE(Node, "messages and overhead add up to all output, also of connections that are gone") {
  send_hello(connect(theirs), 6);
  const std::size_t message = connections.send(NodeId{6}, wire::StreamPing{1});
  receive(made[0], wire::StreamPing{keepalive_ping});
  pass(3s);
  REQUIRE(made[0].gone);
  CHECK(message + connections.overhead().hello + connections.overhead().keepalive == made[0].output.size());
}

TEST_CASE_FIXTURE(Node, "a pause of this process does not time out a handshake") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  connect(elsewhere);
  time = time + 10s;
  connections.tick();
  REQUIRE_FALSE(made[0].gone);
  CHECK_FALSE(made[1].gone);
  made[0].connection->on_connected();
  send_hello(made[0], 6);
  CHECK(has_sent(made[0], wire::StreamPing{1}));
}

TEST_CASE_FIXTURE(Node, "a slow TLS handshake is reported within two seconds, and the next one gets five") {
  connections.introduce(NodeId{6}, theirs);
  connections.send(NodeId{6}, wire::StreamPing{1});
  made[0].begun_tls = true;
  pass(2s);
  CHECK(count<port::PeerDisconnected>() == 1);
  REQUIRE(made.size() == 2);
  made[1].begun_tls = true;
  pass(5s);
  CHECK_FALSE(made[1].gone);
  pass(250ms);
  CHECK(made[1].gone);
}

}  // namespace starling::connections_tests
