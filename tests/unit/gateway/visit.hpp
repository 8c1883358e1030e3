#pragma once

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "samples.hpp"

namespace starling::gateway {

/// One connection to a secured gateway, whose core answers only when told to.
struct Visit : SampleStore {
  explicit Visit(Caller::Via via, SecurityMode mode = SecurityMode::secured, bool tls = true) {
    secure(mode);
    remote.tls = tls;
    gateway.access.audit = [this](const AuditEvent& event) {
      audited.push_back(fmt::format("{} {} {} [{}]", name_of(event.kind), event.user, event.method, event.subject));
      CHECK(event.remote == remote.address);
    };
    session = connect(via);
  }

  Bytes take() {
    Bytes output;
    session->take_output(output);
    session->wrote(output.size());
    return output;
  }
  Bytes send(BytesView bytes) {
    session->feed(bytes, asked);
    return take();
  }
  Bytes serve(BytesView bytes) {
    session->feed(bytes, asked);
    for (Asked& one : std::exchange(asked, {})) session->reply(one.id, answer(std::move(one.request)));
    return take();
  }
  Bytes log_in(std::string_view token) { return serve(with_token(Caller::Via::msgpack, {}, token)); }
  ring::User& user(std::string_view name) { return *std::ranges::find(policy.users, name, &ring::User::name); }
  Bytes apply_policy() {
    gateway.access.set_policy(policy);
    session->recheck();
    return take();
  }

  std::unique_ptr<Conversation> session;
  std::vector<Asked> asked;
  std::vector<std::string> audited;
};

inline Bytes small_put() { return request(1, "kv.put", array("k", "v")); }

}  // namespace starling::gateway
