#include "os/look_ups.hpp"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

namespace starling::os {

namespace {

std::string numeric_host(const addrinfo& found) {
  std::array<char, NI_MAXHOST> text{};
  const int error = getnameinfo(found.ai_addr, found.ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return error == 0 ? text.data() : std::string();
}

Answer look_up(const std::string& host) {
  Answer answer{.host = host, .numeric = {}, .why = {}};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error != 0) {
    answer.why = gai_strerror(error);
    return answer;
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list(found, freeaddrinfo);
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
    if (std::string text = numeric_host(*one); !text.empty() && std::ranges::count(answer.numeric, text) == 0)
      answer.numeric.push_back(std::move(text));
  if (answer.numeric.empty()) answer.why = "it has no IP address";
  return answer;
}

/// Blocks signals in its scope, so that new threads do not receive them.
class SignalsBlocked {
 public:
  SignalsBlocked() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

 private:
  sigset_t before_{};
};

}  // namespace

/// State that pending lookups keep alive after the owner is destroyed.
struct LookUps::Shared {
  std::mutex mutex;
  std::function<void()> answered;  ///< empty once the owner is destroyed
  std::set<std::string> under_way;
  std::vector<Answer> answers;

  void deliver(Answer answer) {
    const std::lock_guard lock(mutex);
    under_way.erase(answer.host);
    if (!answered) return;
    answers.push_back(std::move(answer));
    answered();
  }
};

LookUps::LookUps(std::function<void()> answered) : shared_(std::make_shared<Shared>()) {
  shared_->answered = std::move(answered);
}

LookUps::~LookUps() {
  const std::lock_guard lock(shared_->mutex);
  shared_->answered = nullptr;
}

void LookUps::ask(const std::string& host) {
  {
    const std::lock_guard lock(shared_->mutex);
    if (!shared_->under_way.insert(host).second) return;
  }
  try {
    const SignalsBlocked blocked;
    std::thread([shared = shared_, host] { shared->deliver(look_up(host)); }).detach();
  } catch (const std::system_error& error) {
    shared_->deliver({host, {}, std::string("no thread can be started: ") + error.code().message()});
  }
}

std::vector<Answer> LookUps::take() {
  const std::lock_guard lock(shared_->mutex);
  return std::exchange(shared_->answers, {});
}

}  // namespace starling::os
