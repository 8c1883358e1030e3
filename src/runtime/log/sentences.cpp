#include "runtime/log/sentences.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace starling::runtime {

namespace {

constexpr std::size_t id_digits = 16;

bool is_hex(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }
bool is_in_word(char c) { return is_hex(c) || (c >= 'g' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

/// Returns the default text for a notice, such as "member joined".
std::string default_message(port::NoticeKind kind) {
  std::string text(port::name_of(kind));
  std::ranges::replace(text, '_', ' ');
  return text;
}

}  // namespace

std::string sentence_of(const port::Notice& notice) {
  using port::NoticeKind;
  const std::string who = notice.about ? "node " + to_string(notice.about) : "this node";
  if (notice.detail.empty()) return fmt::format("{}: {}", who, default_message(notice.kind));
  switch (notice.kind) {
    // These details are predicates; the node is their subject.
    case NoticeKind::node_ready:
    case NoticeKind::leaving:
    case NoticeKind::ring_adopted:
    case NoticeKind::recovered:
    case NoticeKind::member_excluded:
    case NoticeKind::resynced:
    case NoticeKind::rings_conflict:
    case NoticeKind::lineage_refused: return fmt::format("{} {}", who, notice.detail);
    case NoticeKind::message_malformed:
      if (notice.detail.starts_with("peer connection")) return notice.detail;
      return fmt::format("{} sent an invalid message, which was dropped: {}", who, notice.detail);
    case NoticeKind::tree_wrong: return fmt::format("{}. The other replica is {}", notice.detail, who);
    default: return notice.detail;
  }
}

std::string with_names(std::string_view sentence, const NameOf& name_of) {
  std::string named;
  for (std::size_t at = 0; at < sentence.size();) {
    if (!is_in_word(sentence[at])) {
      named += sentence[at++];
      continue;
    }
    const std::size_t begin = at;
    while (at < sentence.size() && is_in_word(sentence[at])) ++at;
    const std::string_view word = sentence.substr(begin, at - begin);
    NodeId node;
    const bool is_id = word.size() == id_digits && std::ranges::all_of(word, is_hex) &&
                       std::from_chars(word.data(), word.data() + word.size(), node.value, 16).ec == std::errc();
    const std::string name = is_id ? name_of(node) : std::string();
    named += name.empty() ? std::string(word) : fmt::format("'{}'", name);
  }
  return named;
}

}  // namespace starling::runtime
