#include "gateway/http/json/read_json.hpp"

#include <fmt/format.h>

#include "gateway/operation/names.hpp"

#include <set>
#include <string>
#include <vector>

namespace starling::gateway::http {

namespace {

/// Replaces tabs and line ends outside strings with spaces. On a syntax error the parser formats each control character
/// since the last token with snprintf, which takes seconds for megabytes of them.
Bytes with_plain_spaces(BytesView text) {
  Bytes plain(text);
  bool in_string = false;
  for (char *at = plain.data(), *end = at + plain.size(); at < end; ++at) {
    if (*at == '"') in_string = !in_string;
    if (!in_string && (*at == '\t' || *at == '\n' || *at == '\r')) *at = ' ';
    if (in_string && *at == '\\') ++at;
  }
  return plain;
}

/// Checks the limits before any tree is built.
class Bounds final : public nlohmann::json_sax<Json> {
 public:
  explicit Bounds(std::size_t& parts) : parts_(parts) {}

  Result<> check(BytesView text) {
    if (Json::sax_parse(text, this)) return {};
    return std::unexpected(error_);
  }

  bool null() override { return count(); }
  bool boolean(bool) override { return count(); }
  bool number_integer(number_integer_t) override { return count(); }
  bool number_unsigned(number_unsigned_t) override { return count(); }
  bool number_float(number_float_t, const string_t&) override { return count(); }
  bool string(string_t&) override { return count(); }
  bool binary(binary_t&) override { return count(); }
  bool start_array(std::size_t) override { return open(); }
  bool start_object(std::size_t) override { return open(); }
  bool end_array() override { return close(); }
  bool end_object() override { return close(); }

  bool key(string_t& name) override {
    if (!members_.back().insert(name).second)
      return refuse(fmt::format("has the member {} twice", gateway::quoted(name)));
    return members_.back().size() <= json_members_max ||
           refuse(fmt::format("has an object with more than {} members", json_members_max));
  }
  bool parse_error(std::size_t at, const std::string&, const nlohmann::detail::exception&) override {
    error_ = {ErrorCode::malformed, fmt::format("is no JSON at byte {}", at)};
    return false;
  }

 private:
  bool count() { return ++parts_ <= json_parts_max || refuse(fmt::format("has more than {} parts", json_parts_max)); }
  bool open() {
    members_.emplace_back();
    return count() &&
           (members_.size() <= json_depth_max || refuse(fmt::format("is nested more than {} deep", json_depth_max)));
  }
  bool close() {
    members_.pop_back();
    return true;
  }
  bool refuse(std::string why) {
    error_ = {ErrorCode::invalid, std::move(why)};
    return false;
  }

  std::size_t& parts_;
  std::vector<std::set<std::string>> members_;  ///< of each array or object that is open
  Error error_;
};

}  // namespace

Result<Json> JsonReader::read(BytesView text, std::string_view what) {
  if (const auto fits = Bounds(parts_).check(with_plain_spaces(text)); !fits)
    return fail(fits.error().code, fmt::format("{} {}", what, fits.error().message));
  return Json::parse(text);
}

}  // namespace starling::gateway::http
