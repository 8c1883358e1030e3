#include <fmt/format.h>

#include <algorithm>

#include "wire/frame.hpp"
#include "wire/read.hpp"
#include "wire/stranger.hpp"
#include "wire/write.hpp"

namespace starling::wire {

namespace {

constexpr BytesView magic = "starling";

/// After the magic and the versions.
auto who(Of<Hello> auto& h) { return std::tie(h.cluster, h.node, h.generation, h.peer); }
constexpr std::size_t first_hello_items = 6;
constexpr std::size_t hello_items = 7;

Error no_hello(BytesView body) {
  const BytesView words = words_at_peer_port(recognise(body));
  if (!words.empty()) return {ErrorCode::malformed, std::string(words)};
  return {ErrorCode::malformed, "the first frame of a peer must be its hello"};
}

std::string versions_of(const Hello& hello) {
  if (hello.oldest == hello.newest) return fmt::format("version {}", hello.newest);
  return fmt::format("versions {} to {}", hello.oldest, hello.newest);
}

}  // namespace

Bytes encode(const Hello& hello) {
  Bytes out;
  append_written(out, [&](auto to) {
    const bool is_probe = hello.is_probe && hello.newest >= probes_since;
    to = to.array(hello.newest == 1 ? first_hello_items : hello_items + (is_probe ? 1 : 0));
    to = to.str_head(magic.size()).raw(magic).natural(hello.newest);
    to = write_all(hello.newest > 1 ? to.natural(hello.oldest) : to, who(hello), hello.newest);
    return is_probe ? write_all(to, std::tie(hello.is_probe), hello.newest) : to;
  });
  return out;
}

Result<Hello> decode_hello(BytesView body) {
  FieldReader reader(body, oldest_version);
  Hello hello;
  const std::size_t items = reader.array();
  if (reader.bytes() != magic) return std::unexpected(no_hello(body));
  read(reader, hello.newest);
  hello.oldest = 1;
  if (hello.newest > 1) read(reader, hello.oldest);
  read_all(reader, who(hello));
  const bool has_flag = hello.newest >= probes_since && items > hello_items;
  if (has_flag) read(reader, hello.is_probe);
  const std::size_t known_items = hello.newest == 1 ? first_hello_items : hello_items + (has_flag ? 1 : 0);
  // A later version may have more to say.
  for (std::size_t more = known_items; more < items && hello.newest > newest_version; ++more) reader.skip();
  const bool is_whole = hello.newest <= newest_version ? items == known_items && has_flag == hello.is_probe
                                                       : items >= known_items;
  const bool is_range = hello.oldest >= 1 && hello.oldest <= hello.newest;
  if (!reader.finished() || !is_whole || !is_range || !hello.node) return std::unexpected(no_hello(body));
  return hello;
}

Result<Version> agree(const Hello& ours, const Hello& theirs) {
  const Version common = std::min(ours.newest, theirs.newest);
  if (common < std::max(ours.oldest, theirs.oldest))
    return fail(ErrorCode::unsupported,
                fmt::format("we speak {} of the peer protocol, node {} at {} speaks {}: upgrade it by way of the "
                            "releases between (docs/operate/upgrading.md)",
                            versions_of(ours), to_string(theirs.node), to_string(theirs.peer), versions_of(theirs)));
  if (ours.cluster && theirs.cluster && ours.cluster != theirs.cluster)
    return fail(ErrorCode::wrong_cluster,
                fmt::format("we belong to cluster {}, node {} at {} to cluster {}: two clusters never talk; check the "
                            "seeds and the data directory",
                            to_string(ours.cluster), to_string(theirs.node), to_string(theirs.peer),
                            to_string(theirs.cluster)));
  return common;
}

}  // namespace starling::wire
