// Runs the commands of client_faults_test.py, which describes them, with the C++ client.

#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <iostream>
#include <map>
#include <sstream>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "starling/client.hpp"

using namespace starling::api;

namespace {

std::map<std::string, std::string> contexts;  // of the last read of each key

std::string perform(Client& client, const std::string& operation, const std::string& key, const std::string& value,
                    std::string& context, const std::stop_token& stop) {
  if (operation == "get") {
    const Result<Reading> reading = client.get(key, {.stop = stop});
    if (!reading) return "refused";
    context = reading->context;
    std::string reply = "done";
    for (const std::string& found : reading->values) reply += ' ' + found;
    return reply;
  }
  const Result<Written> written = operation == "put"   ? client.put(key, value, {.context = context, .stop = stop})
                                  : operation == "set" ? client.set(key, value, {.stop = stop})
                                                       : client.remove(key, {.stop = stop});
  if (written) return "done";
  return written.error().outcome == Outcome::in_doubt ? "in_doubt" : "refused";
}

void run_command(Client& client, const std::string& line) {
  std::istringstream fields(line);
  std::string operation, value;
  int cancel_ms = 0;
  fields >> operation >> cancel_ms >> value;
  std::stop_source cancel;
  std::vector<std::future<std::string>> replies;
  for (std::string key; fields >> key;)
    replies.push_back(std::async(std::launch::async, perform, std::ref(client), operation, key, key + '=' + value,
                                 std::ref(contexts[key]), cancel.get_token()));
  if (cancel_ms > 0) {
    std::this_thread::sleep_for(std::chrono::milliseconds(cancel_ms));
    cancel.request_stop();
  }
  for (auto& reply : replies) std::cout << reply.get() << std::endl;
}

/// Keeps using the parent's client until the child exits. Returns the exit code for both.
int read_until_exit(Client& client, pid_t child) {
  int status = 0;
  while (waitpid(child, &status, WNOHANG) == 0) {
    if (perform(client, "get", "missing", "", contexts["missing"], {}) != "done") return 1;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return status == 0 ? 0 : 1;
}

int serve(const ClientOptions& options) {
  Client client = Client::open(options).value();
  for (std::string line; std::getline(std::cin, line);) {
    if (line != "fork") {
      run_command(client, line);
      continue;
    }
    if (const pid_t child = fork(); child != 0) return read_until_exit(client, child);
    std::_Exit(serve(options));
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  return serve({.nodes = {argv + 1, argv + argc}, .timeout = std::chrono::seconds(60)});
}
