#include "os/look_ups.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "support/names.hpp"

namespace starling::os_tests {

using namespace os;

namespace {

/// A blocking wrapper for lookups.
class Asker {
 public:
  Answer ask(const std::string& host) {
    look_ups_.ask(host);
    std::unique_lock lock(mutex_);
    answered_.wait(lock, [this] { return woken_ > 0; });
    --woken_;
    auto answers = look_ups_.take();
    REQUIRE(answers.size() == 1);
    return answers.front();
  }
  void begin(const std::string& host) { look_ups_.ask(host); }

 private:
  std::mutex mutex_;
  std::condition_variable answered_;
  int woken_ = 0;
  LookUps look_ups_{[this] {
    const std::lock_guard lock(mutex_);
    ++woken_;
    answered_.notify_one();
  }};
};

}  // namespace

TEST_CASE("a name stands for all its addresses, in the order of the system") {
  const Answer answer = Asker().ask("here.test");
  CHECK(answer.host == "here.test");
  CHECK(answer.numeric == std::vector<std::string>{"127.0.0.2", "127.0.0.1"});
  CHECK(answer.why.empty());
}

TEST_CASE("a name that stands for nothing says why") {
  const Answer answer = Asker().ask("two words");
  CHECK(answer.numeric.empty());
  CHECK_FALSE(answer.why.empty());
}

TEST_CASE("a silent name server keeps neither other names waiting nor the end of who asked") {
  const auto begun = std::chrono::steady_clock::now();
  {
    Asker asker;
    for (int i = 0; i < 20; ++i) asker.begin("db-" + std::to_string(i) + ".silent");
    CHECK(asker.ask("here.test").numeric.size() == 2);
  }
  CHECK(std::chrono::steady_clock::now() - begun < starling::test::name_server_patience / 2);
}

}  // namespace starling::os_tests
