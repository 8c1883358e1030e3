#include "node/events.hpp"

#include <doctest/doctest.h>

#include "port/asker.hpp"

using namespace starling;

namespace {

bool is_routine_message(wire::Message message) {
  return node::is_routine(port::MessageArrived{NodeId{2}, std::move(message)});
}

bool is_routine_answer(port::Room room, Result<storage::Answer> answer) {
  return node::is_routine(port::StorageAnswered{{room, 1}, std::move(answer)});
}

bool is_routine_request(port::ClientRequest request) {
  return node::is_routine(port::ClientAsked{port::ClientToken{1}, std::move(request), {}});
}

}  // namespace

TEST_CASE("every step of a get or a put that goes well is routine") {
  CHECK(is_routine_request(port::GetRequest{}));
  CHECK(is_routine_request(port::PutRequest{}));
  CHECK(is_routine_message(wire::ReadRequest{}));
  CHECK(is_routine_message(wire::MergeRequest{}));
  CHECK(is_routine_message(wire::ReadReply{}));
  CHECK(is_routine_message(wire::MergeReply{}));
  CHECK(is_routine_message(wire::ForwardWrite{}));
  CHECK(is_routine_message(wire::ForwardReply{}));
  CHECK(is_routine_answer(port::Room::coordinator, storage::Done{}));
  CHECK(is_routine_answer(port::Room::replica, storage::Done{}));
}

TEST_CASE("a failure of a replica or of storage is no routine") {
  const Error full{ErrorCode::disk_full, "no room"};
  CHECK_FALSE(is_routine_message(wire::ReadReply{.error = full}));
  CHECK_FALSE(is_routine_message(wire::MergeReply{.error = full}));
  CHECK_FALSE(is_routine_message(wire::ForwardReply{.result = {.error = full}}));
  CHECK_FALSE(is_routine_answer(port::Room::coordinator, std::unexpected(full)));
  CHECK_FALSE(is_routine_answer(port::Room::replica, std::unexpected(full)));
}

TEST_CASE("an answer to handoff, repair or transfer is no routine") {
  for (const port::Room room : {port::Room::handoff, port::Room::repair, port::Room::transfer}) {
    const wire::RequestId request{port::first_request(room, 7)};
    CHECK_FALSE(is_routine_message(wire::ReadReply{.request = request}));
    CHECK_FALSE(is_routine_message(wire::MergeReply{.request = request}));
    CHECK_FALSE(is_routine_answer(room, storage::Done{}));
  }
}

TEST_CASE("timers, gossip, rings and an operator's orders are no routine") {
  CHECK_FALSE(node::is_routine(port::TimerElapsed{{port::Room::coordinator, 1}}));
  CHECK_FALSE(node::is_routine(port::DatagramArrived{}));
  CHECK_FALSE(is_routine_message(wire::RingIs{}));
  CHECK_FALSE(is_routine_request(port::ChangeRequest{}));
}
