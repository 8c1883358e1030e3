#include "runtime/config/advertised.hpp"

#include <doctest/doctest.h>

#include "runtime/config/config.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

Address ip(const std::string& host) {
  Address address = *parse_address("[" + host + "]:1");
  address.port = 0;
  return address;
}

/// A container, as Docker makes it, on a machine that is db-1 for the others.
struct Machine {
  Machine() {
    settings.listen.insecure = true;
    settings.listen.client = "0.0.0.0:4701";
    settings.listen.peer = "0.0.0.0:4702";
  }

  Endpoints find() const {
    REQUIRE(check(settings));
    const auto found = resolve_endpoints(settings, hosts, own);
    REQUIRE_MESSAGE(found, found.error().message);
    return *found;
  }
  std::string error() const {
    if (const auto checked = check(settings); !checked) return checked.error().message;
    const auto found = resolve_endpoints(settings, hosts, own);
    return found ? "" : found.error().message;
  }

  Settings settings;
  Hosts hosts{{"db-1.example", {ip("203.0.113.7")}}, {"localhost", {ip("::1"), ip("127.0.0.1")}}};
  std::vector<Address> own{ip("127.0.0.1"), ip("::1"), ip("172.17.0.2"), ip("fe80::1")};
};

}  // namespace

TEST_CASE("without announced addresses others are told where the node listens") {
  Machine machine;
  machine.settings = {};
  const Endpoints endpoints = machine.find();
  CHECK(to_string(endpoints.client.listens) == "127.0.0.1:4701");
  CHECK(endpoints.client.announced == endpoints.client.listens);
  CHECK(endpoints.peer.announced == endpoints.peer.listens);
  CHECK_FALSE(endpoints.peer.inferred);
}

TEST_CASE("a node behind translated addresses announces others than it listens on, by name or number") {
  Machine machine;
  machine.settings.announce.client = "203.0.113.7:14701";
  machine.settings.announce.peer = "db-1.example:14702";
  CHECK(endpoint_host_names(machine.settings) == std::vector<std::string>{"db-1.example"});
  const Endpoints endpoints = machine.find();
  CHECK(to_string(endpoints.client.listens) == "0.0.0.0:4701");
  CHECK(to_string(endpoints.client.announced) == "203.0.113.7:14701");
  CHECK(to_string(endpoints.peer.listens) == "0.0.0.0:4702");
  CHECK(to_string(endpoints.peer.announced) == "203.0.113.7:14702");
}

TEST_CASE("a name may stand for another address at the next start: the node is there") {
  Machine machine;
  machine.settings.announce.peer = "db-1.example:4702";
  machine.hosts["db-1.example"] = {ip("203.0.113.99")};
  const Endpoints after = machine.find();
  CHECK(to_string(after.peer.announced) == "203.0.113.99:4702");
  CHECK(after.peer.configured == "db-1.example:4702");
}

TEST_CASE("clients are told the host of the announced peer address, unless they have one of their own") {
  Machine machine;
  machine.settings.announce.peer = "db-1.example:14702";
  CHECK(to_string(machine.find().client.announced) == "203.0.113.7:4701");
}

TEST_CASE("who listens everywhere announces the one address of the machine, and is told to choose among several") {
  Machine machine;
  const Endpoints endpoints = machine.find();
  CHECK(to_string(endpoints.peer.announced) == "172.17.0.2:4702");
  CHECK(endpoints.peer.configured == "172.17.0.2:4702");
  CHECK(endpoints.peer.inferred);
  CHECK(to_string(endpoints.client.announced) == "172.17.0.2:4701");

  machine.own.push_back(ip("10.0.0.5"));
  CHECK(machine.error().contains("announce.peer = \"172.17.0.2:4702\""));
  CHECK(machine.error().contains("10.0.0.5"));

  machine.own = {ip("127.0.0.1")};
  CHECK(to_string(machine.find().peer.announced) == "127.0.0.1:4702");
}

TEST_CASE("[::] takes IPv4 too, so either address will do, and one of IPv6 goes first") {
  Machine machine;
  machine.settings.listen.peer = "[::]:4702";
  CHECK(to_string(machine.find().peer.announced) == "172.17.0.2:4702");
  machine.own.push_back(ip("2001:db8::5"));
  CHECK(to_string(machine.find().peer.announced) == "[2001:db8::5]:4702");
}

TEST_CASE("a node listens at the address that its own name stands for") {
  Machine machine;
  machine.settings.listen.client = "localhost:4701";
  machine.settings.listen.peer = "db-1.example:4702";
  machine.own.push_back(ip("203.0.113.7"));
  const Endpoints endpoints = machine.find();
  CHECK(to_string(endpoints.client.listens) == "127.0.0.1:4701");
  CHECK(to_string(endpoints.peer.listens) == "203.0.113.7:4702");
  CHECK(to_string(endpoints.peer.announced) == "203.0.113.7:4702");
  CHECK(endpoints.peer.configured == "db-1.example:4702");
}

TEST_CASE("a name that stands for another machine is no place to listen at") {
  Machine machine;
  machine.settings.listen.peer = "db-1.example:4702";
  CHECK(machine.error().contains("listen.peer"));
  CHECK(machine.error().contains("listen on 0.0.0.0:4702"));
  CHECK(machine.error().contains("announce.peer = \"db-1.example:4702\""));
}

TEST_CASE("a name beyond loopback needs the operator's word as a number does") {
  Machine machine;
  machine.settings.listen.insecure = false;
  machine.settings.listen.client = "localhost:4701";
  machine.settings.listen.peer = "db-1.example:4702";
  machine.own.push_back(ip("203.0.113.7"));
  CHECK(machine.error().contains("listen.insecure"));
  machine.settings.listen.peer = "localhost:4702";
  CHECK(machine.error().empty());
}

TEST_CASE("a name that is loopback on its own machine, as Debian writes it in /etc/hosts, is not announced to others") {
  Machine machine;
  machine.settings.announce.peer = "db-1:4702";
  machine.hosts["db-1"] = {ip("127.0.1.1")};
  CHECK(to_string(machine.find().peer.announced) == "172.17.0.2:4702");
  CHECK(to_string(machine.find().client.announced) == "172.17.0.2:4701");
  machine.settings.cluster.seeds = {"db-1:4702", "db-2:4702"};
  CHECK(effective_seeds(machine.settings, machine.find().peer) ==
        std::vector<std::string>{"172.17.0.2:4702", "db-2:4702"});
  machine.own.push_back(ip("10.0.0.5"));
  CHECK(machine.error().contains("172.17.0.2 and 10.0.0.5"));
  CHECK(machine.error().contains("/etc/hosts"));
  machine.settings.listen.peer = "10.0.0.5:4702";
  CHECK(to_string(machine.find().peer.announced) == "10.0.0.5:4702");
  machine.hosts["db-1"] = {ip("127.0.1.1"), ip("172.17.0.2")};
  CHECK(to_string(machine.find().peer.announced) == "172.17.0.2:4702");
  machine.settings.announce.peer = "localhost:4702";  // nodes of one machine, each in a container
  CHECK(to_string(machine.find().peer.announced) == "127.0.0.1:4702");
}

TEST_CASE("what others cannot reach, or what is no address, is refused by the name of its key") {
  Machine machine;
  const auto refused = [&](std::string text) {
    machine.settings.announce.peer = std::move(text);
    return machine.error();
  };
  CHECK(refused("0.0.0.0:4702").contains("announce.peer: 0.0.0.0:4702 is no address that others can reach"));
  CHECK(refused("[::]:4702").contains("others can reach"));
  CHECK(refused("db-1.example:0").contains("announce.peer"));
  CHECK(refused("db-1.example:0").contains("from 1 to 65535"));
  CHECK(refused("db-1.example").contains("HOST:PORT"));
  CHECK(refused("10.0.0.300:4702").contains("'10.0.0.300' is neither an IP address nor a host name"));
  CHECK(refused("my host:4702").contains("neither"));
  machine.settings.announce.client = "db-1.example:4702";
  CHECK(refused("db-1.example:4702").contains("two addresses"));
}

TEST_CASE("a plain socket is served only where an address is named") {
  Machine machine;
  CHECK_FALSE(machine.find().text);
  machine.settings.listen.text = "127.0.0.1:4704";
  CHECK(to_string(machine.find().text) == "127.0.0.1:4704");
  machine.settings.listen.text = machine.settings.listen.http;
  CHECK(machine.error().contains("listen.http and listen.text must be two addresses"));
}

TEST_CASE("HTTP has an address of its own, or none") {
  Machine machine;
  CHECK(to_string(machine.find().http) == "127.0.0.1:4703");
  machine.settings.listen.http = "";
  CHECK_FALSE(machine.find().http);
  machine.settings.listen.http = "127.0.0.1:4701";
  CHECK(machine.error().contains("listen.client and listen.http must be two addresses"));
  machine.settings.listen.insecure = false;
  machine.settings.listen.client = "127.0.0.1:4701";
  machine.settings.listen.peer = "127.0.0.1:4702";
  machine.settings.listen.http = "172.17.0.2:4703";
  CHECK(machine.error().contains("listen.http: 172.17.0.2:4703 is not a loopback address"));
}

TEST_CASE("a running node follows its name, but no wrong record moves it off an address that it has") {
  Machine machine;
  machine.settings.announce.peer = "db-1.example:4702";
  Endpoints current = machine.find();
  const auto after = [&](std::vector<Address> records) {
    machine.hosts["db-1.example"] = std::move(records);
    current = follow_endpoints(current, machine.settings, machine.hosts, machine.own).value();
    CHECK(current.client.announced.ip == current.peer.announced.ip);
    return to_string(current.peer.announced);
  };
  CHECK(after({ip("203.0.113.8")}) == "203.0.113.8:4702");
  CHECK(after({ip("203.0.113.8"), ip("172.17.0.2")}) == "172.17.0.2:4702");
  CHECK(after({ip("203.0.113.9")}) == "172.17.0.2:4702");
  machine.own = {ip("127.0.0.1")};
  CHECK(after({ip("127.0.1.1")}) == "172.17.0.2:4702");
  machine.own.push_back(ip("172.17.0.3"));
  CHECK(after({ip("127.0.1.1")}) == "172.17.0.3:4702");
}

TEST_CASE("a listener that is bound by name keeps its address for as long as the machine has it") {
  Machine machine;
  machine.settings.listen.peer = machine.settings.listen.client = "db-1.example:4702";
  machine.settings.listen.client.back() = '1';
  machine.hosts["db-1.example"] = {ip("172.17.0.2")};
  const Endpoints current = machine.find();
  const auto follow = [&] { return follow_endpoints(current, machine.settings, machine.hosts, machine.own); };
  machine.hosts["db-1.example"] = {ip("172.17.0.3")};
  machine.own.push_back(ip("172.17.0.3"));
  CHECK(follow().value().peer.announced == current.peer.announced);
  machine.own = {ip("172.17.0.3")};
  CHECK(!follow());
}

TEST_CASE("the announced HTTP address keeps the names that clients know") {
  Machine machine;
  const auto announced = [&](const char* listen) {
    machine.settings.listen.http = listen;
    return announced_http(machine.settings, machine.find(), machine.find().http);
  };
  CHECK(announced("0.0.0.0:80") == "0.0.0.0:80");
  machine.settings.announce.peer = "db-1.example:4702";
  CHECK(announced("0.0.0.0:80") == "db-1.example:80");
  CHECK(announced("172.17.0.2:80") == "172.17.0.2:80");
  CHECK(announced("localhost:80") == "127.0.0.1:80");
  CHECK(announced("[::1]:80") == "[::1]:80");
  machine.settings.announce.client = "198.51.100.1:4701";
  CHECK(announced("0.0.0.0:80") == "0.0.0.0:80");
  machine.settings.announce.http = "unresolved.example:8080";
  CHECK(announced("0.0.0.0:80") == "unresolved.example:8080");
  machine.settings.announce.http = "127.0.0.1:8080";
  CHECK(announced("0.0.0.0:80") == "localhost:8080");
  machine.settings.announce.http = "0.0.0.0:8080";
  CHECK(machine.error().contains("announce.http"));
}
