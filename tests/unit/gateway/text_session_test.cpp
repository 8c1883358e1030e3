#include <doctest/doctest.h>

#include <string>

#include "conversation_client.hpp"
#include "gateway/text/session.hpp"

using namespace starling;
using gateway::TextSession;

namespace {

using Socket = gateway::ConversationClient<TextSession>;

std::string bad_command(std::string_view bytes) {
  Socket socket;
  const std::string answer = socket.send(bytes);
  CHECK(socket.session.closing());
  CHECK(socket.asked.empty());
  return answer;
}

std::string put_value(std::string_view bytes) {
  Socket socket;
  for (const char byte : bytes) socket.send(std::string_view(&byte, 1));
  CHECK(socket.asked.empty());
  socket.session.end(socket.asked);
  REQUIRE(socket.asked.size() == 1);
  CHECK(socket.newest<port::GetRequest>().key.key() == "k");
  socket.answer_with(port::GetReply{{"old"}, "seen"});
  CHECK(socket.newest<port::PutRequest>().context == "seen");
  return socket.newest<port::PutRequest>().value;
}

}  // namespace

TEST_CASE("GET answers with the bytes of the value, and closes") {
  Socket socket;
  socket.send("GET ");
  socket.send("k\n");
  CHECK(socket.newest<port::GetRequest>().key.key() == "k");
  CHECK(socket.answer_with(port::GetReply{{std::string("\0\n\xff", 3)}, "c"}) == std::string_view("\0\n\xff", 3));
  CHECK(socket.session.closing());
}

TEST_CASE("the end of what a client sends ends its line too") {
  Socket socket;
  socket.send("del k");
  CHECK(socket.asked.empty());
  CHECK(socket.session.end(socket.asked));
  CHECK(socket.newest<port::PutRequest>().tombstone);
  CHECK(!socket.newest<port::PutRequest>().context);
  CHECK(socket.answer_with(port::PutReply{}) == "OK\n");
}

TEST_CASE("every command that arrives before the last response runs, one at a time") {
  Socket socket;
  socket.send("DEL a\nGET b\r\n\nGE");
  REQUIRE(socket.asked.size() == 1);
  CHECK(socket.session.wants_input());
  socket.send("T c\nPUT d\nvalue");
  CHECK(socket.session.end(socket.asked));
  CHECK(socket.answer_with(port::PutReply{}) == "OK\n");
  CHECK(socket.newest<port::GetRequest>().key.key() == "b");
  CHECK(socket.answer_with(port::GetReply{{"v"}, "c"}) == "v\n");
  CHECK(socket.newest<port::GetRequest>().key.key() == "c");
  CHECK(socket.answer_with(port::GetReply{{}, "c"}) == "ERROR NOT_FOUND there is no such key\n");
  socket.answer_with(port::GetReply{{}, "c"});
  CHECK(socket.newest<port::PutRequest>().value == "value");
  CHECK(socket.answer_with(port::PutReply{}) == "OK\n");
  CHECK(socket.session.closing());
}

TEST_CASE("blank lines after a command change nothing, and other text is an error") {
  for (const std::string rest : {"\r\n \n", "more"}) {
    Socket socket;
    socket.send("GET k\n" + rest);
    const std::string response = socket.answer_with(port::GetReply{{"v"}, "c"});
    CHECK((rest == "more" ? response.starts_with("v\nERROR MALFORMED") : response == "v"));
    CHECK(socket.session.closing());
  }
}

TEST_CASE("reading pauses while many commands wait") {
  Socket socket;
  for (int i = 0; i < 10'000 && socket.session.wants_input(); ++i) socket.send("DEL k\n");
  CHECK(!socket.session.wants_input());
  CHECK(socket.asked.size() == 1);
}

TEST_CASE("PUT takes all bytes up to the end, and they take the place of the old ones") {
  CHECK(put_value("PUT k\nvalue\n") == "value\n");
  CHECK(put_value("PUT k value") == "value");
  CHECK(put_value("PUT k\r\n\r\n") == "\r\n");
  CHECK(put_value(std::string_view("put k\n\0\xff", 8)) == std::string_view("\0\xff", 2));
  CHECK(put_value("PUT k") == "");
  CHECK(put_value("PUT k\n") == "");
}

TEST_CASE("a PUT is answered when it is done, and not when it has read") {
  Socket socket;
  socket.send("PUT k\nv");
  socket.session.end(socket.asked);
  CHECK(socket.answer_with(port::GetReply{{}, "c"}).empty());
  CHECK(!socket.session.closing());
  CHECK(socket.answer_with(port::PutReply{.siblings = 1, .context = "d", .stand_ins = {}}) == "OK\n");
  CHECK(socket.session.closing());
}

TEST_CASE("what goes wrong is an error in words") {
  CHECK(bad_command("hello\n").starts_with("ERROR MALFORMED a request is GET KEY"));
  CHECK(bad_command("GET a b\n").starts_with("ERROR MALFORMED one key"));
  CHECK(bad_command("GET \n").starts_with("ERROR INVALID a key has"));
  CHECK(bad_command("PUT " + std::string(5000, 'k')).starts_with("ERROR INVALID a key has"));
  CHECK(bad_command("GET k" + std::string(5000, ' ')).starts_with("ERROR MALFORMED one key"));
  Socket absent;
  absent.send("GET k\n");
  CHECK(absent.answer_with(port::GetReply{{}, "c"}) == "ERROR NOT_FOUND there is no such key\n");
  Socket siblings;
  siblings.send("GET k\n");
  CHECK(siblings.answer_with(port::GetReply{{"1", "2"}, "c"}).starts_with("ERROR TOO_MANY_SIBLINGS the key has 2 val"));
  Socket in_doubt;
  in_doubt.send("DEL k\n");
  CHECK(in_doubt.answer_with(port::Failure{{ErrorCode::in_doubt, "1 of 2"}, {}}) == "ERROR IN_DOUBT 1 of 2\n");
}

TEST_CASE("a client that never closes its side is told how a value ends") {
  Socket socket;
  socket.send("PUT k\nv");
  CHECK(socket.session.mid_message());
  socket.session.refuse({ErrorCode::timed_out, "too slow"});
  CHECK(socket.take() == "ERROR TIMED_OUT too slow. A value ends where the client closes its side, as nc -N does\n");
}

TEST_CASE("a browser asks for nothing here, whatever page sends it") {
  CHECK(bad_command("GET /k HTTP/1.1\r\nHost: localhost:4704\r\n\r\n").starts_with("HTTP/1.1 400 "));
  CHECK(bad_command("PUT /k HTTP/1.1\r\nHost: localhost:4704\r\n\r\nvalue").starts_with("HTTP/1.1 400 "));
  CHECK(bad_command("POST / HTTP/1.1\r\nHost: localhost:4704\r\n\r\nPUT k v").starts_with("ERROR "));
}

TEST_CASE("a client that sends nothing is owed nothing") {
  Socket socket;
  CHECK(!socket.session.end(socket.asked));
}

TEST_CASE("DEL does not report success for an atomic key") {
  Socket socket;
  socket.gateway.access.set_policy({.upgrade = ring::Upgrade::to_0_4});
  socket.send("DEL k\n");
  CHECK(socket.answer_with(port::PutReply{.unchanged = true}).empty());
  CHECK(socket.answer_with(port::AtomicReply{.version = 7}).contains("the key is atomic"));
}
