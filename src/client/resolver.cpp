#include "client/resolver.hpp"

#include <algorithm>

namespace starling::client {

Resolver::Resolver(Loop& loop) : waker_(loop, [this] { deliver(); }), lookups_([this] { waker_.wake(); }) {}

void Resolver::resolve(Receiver& receiver, const std::string& host) {
  waiting_.emplace_back(host, &receiver);
  lookups_.ask(host);
}

void Resolver::cancel(Receiver& receiver) {
  const auto matches = [&](const Query& query) { return query.second == &receiver; };
  std::erase_if(waiting_, matches);
  std::erase_if(answered_, matches);
}

/// Delivers the finished lookups. A receiver may call resolve() or cancel() from its callback.
void Resolver::deliver() {
  for (const os::Answer& answer : lookups_.take()) {
    const auto others = std::partition(waiting_.begin(), waiting_.end(),
                                       [&](const Query& query) { return query.first == answer.host; });
    answered_.assign(waiting_.begin(), others);
    waiting_.erase(waiting_.begin(), others);
    while (!answered_.empty()) {
      Receiver* receiver = answered_.back().second;
      answered_.pop_back();
      receiver->on_resolved(answer);
    }
  }
}

}  // namespace starling::client
