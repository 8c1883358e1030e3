#include "golden.hpp"
#include "unit/wire/sample.hpp"
#include "wire/codec.hpp"
#include "wire/frame.hpp"

using namespace starling;
using namespace starling::wire;

namespace {

Bytes encoded(const Message& message, Version version) {
  Bytes out;
  encode(message, out, version);
  return out;
}

/// "1.read_request": each message as each version has it; only what differs from the version before.
class Table {
 public:
  void add(std::string_view name, Version version, const Bytes& bytes) {
    std::string text = golden::hex(bytes);
    if (last_[std::string(name)] == text) return;
    lines_[fmt::format("{}.{}", version, name)] = text;
    last_[std::string(name)] = std::move(text);
  }
  const golden::Lines& lines() const { return lines_; }

 private:
  golden::Lines lines_;
  std::map<std::string, std::string> last_;
};

template <class... T>
void add_messages(Table& table, Version version, std::variant<T...>*) {
  const auto add = [&]<class One>(Type<One>) {
    if (version >= kind(Type<One>{}).since)
      table.add(kind(Type<One>{}).name, version, encoded(Sampler().sample<One>(), version));
  };
  (add(Type<T>{}), ...);
}

template <class... T>
void add_datagrams(Table& table, Version version, std::variant<T...>*) {
  const auto add = [&]<class One>(Type<One>) {
    auto datagram = Sampler().sample<Datagram>();
    datagram.body = Sampler().sample<One>();
    table.add(fmt::format("datagram.{}", kind(Type<One>{}).name), version, encode(datagram, version));
  };
  (add(Type<T>{}), ...);
}

golden::Lines all_messages() {
  Table table;
  for (Version version = oldest_version; version <= newest_version; ++version) {
    add_messages(table, version, static_cast<Message::variant*>(nullptr));
    add_datagrams(table, version, static_cast<Datagram::Body*>(nullptr));
    for (int code = 0; code <= static_cast<int>(last_of<ErrorCode>()); ++code)
      table.add(fmt::format("error.{}", name_of(ErrorCode(code))), version,
                encoded(MergeReply{RequestId{1}, Error{ErrorCode(code), ""}}, version));
    table.add("hello", version,
              encode(Hello{.newest = version,
                           .cluster = ClusterId{1},
                           .node = NodeId{2},
                           .generation = Generation{3},
                           .peer = Sampler().sample<Address>()}));
  }
  table.add("member_update", kept_version, encode_kept(Sampler().sample<MemberUpdate>()));
  return table.lines();
}

}  // namespace

TEST_CASE("each version of the peer protocol has the bytes that it was released with") {
  golden::compare(golden::load("messages.txt"), all_messages());
}

TEST_CASE("what a node of an earlier version sends is read") {
  for (const auto& [name, text] : golden::load("messages.txt")) {
    INFO(name);
    const auto version = static_cast<Version>(std::stoul(name));
    const Bytes bytes = golden::from_hex(text);
    if (name.ends_with("member_update"))
      CHECK(encode_kept(decode_kept_member(bytes).value()) == bytes);
    else if (name.ends_with("hello"))
      CHECK(encode(decode_hello(bytes).value()) == bytes);
    else if (name.find("datagram.") != std::string::npos)
      CHECK(encode(decode_datagram(bytes).value(), version) == bytes);
    else
      CHECK(encoded(decode_message(bytes, version).value(), version) == bytes);
  }
}

TEST_CASE("site messages have the bytes that they were released with") {
  golden::Lines lines;
  for (Version version = oldest_site_version; version <= site_version; ++version) {
    for (const auto& [name, bytes] : sample_site_messages(version)) {
      lines[fmt::format("{}.{}", version, name)] = golden::hex(bytes);
      const auto decoded = decode_site_message(bytes).value();
      CHECK(encode_site_message(decoded.header, decoded.message, decoded.version) == bytes);
    }
  }
  golden::compare(golden::load("site_messages.txt"), lines);
}
