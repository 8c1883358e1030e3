#include "gateway/http/codecs/metrics.hpp"

#include <fmt/format.h>

#include <cmath>
#include <iterator>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "base/utf8.hpp"
#include "gateway/http/codecs/cluster_metrics.hpp"
#include "gateway/http/codecs/codec.hpp"

namespace starling::gateway::http {

namespace {

using port::Metric;

std::string_view name_of(Metric::Type type) {
  switch (type) {
    case Metric::Type::counter: return "counter";
    case Metric::Type::gauge: return "gauge";
    case Metric::Type::histogram: return "histogram";
  }
  ensure(false, "a Type outside its enumeration");
  return "";
}

/// Escapes a label value: node names may hold any bytes.
std::string escaped(std::string_view text) {
  if (!is_utf8(text)) return "?";
  std::string safe;
  for (const char letter : text) {
    if (letter == '\\' || letter == '"') safe += '\\';
    if (letter == '\n')
      safe += "\\n";
    else
      safe += letter;
  }
  return safe;
}

void append_sample(Bytes& text, const Metric& metric, const Metric::Sample& sample) {
  auto end = std::back_inserter(text);
  fmt::format_to(end, "{}{}{}", metric.name, sample.part.empty() ? "" : "_", sample.part);
  char before = '{';
  for (const auto& [name, value] : sample.labels)
    fmt::format_to(end, "{}{}=\"{}\"", std::exchange(before, ','), name, escaped(value));
  const bool is_whole = sample.value == std::floor(sample.value) && std::abs(sample.value) < 1e15;
  fmt::format_to(end, "{} ", sample.labels.empty() ? "" : "}");
  if (is_whole)
    fmt::format_to(end, "{}\n", static_cast<std::int64_t>(sample.value));
  else
    fmt::format_to(end, "{}\n", sample.value);
}

/// Omits the parts that failed: a node without a ring has no repair status.
class MetricsCodec final : public Codec {
 public:
  using Codec::Codec;

  void add_part(const Call&, std::size_t, Outcome&& reply) override {
    if (auto* stats = std::get_if<port::StatsReply>(&reply))
      std::ranges::move(stats->metrics, std::back_inserter(metrics_));
    if (const auto* status = std::get_if<port::StatusReply>(&reply)) append_metrics(metrics_, *status);
    if (const auto* repair = std::get_if<port::RepairStatusReply>(&reply)) append_metrics(metrics_, *repair);
  }

  Response encode(const Call&, Outcome&&) override {
    metrics_.push_back(port::gauge("starling_build_info", "Always 1, with the node's release as a label.", 1));
    metrics_.back().samples.front().labels = {{"version", STARLING_VERSION}};
    return {200, "text/plain; version=0.0.4; charset=utf-8", in_text(metrics_)};
  }

 private:
  std::vector<Metric> metrics_;
};

}  // namespace

Bytes in_text(std::span<const Metric> metrics) {
  Bytes text;
  for (const Metric& metric : metrics) {
    if (metric.samples.empty()) continue;
    fmt::format_to(std::back_inserter(text), "# HELP {0} {1}\n# TYPE {0} {2}\n", metric.name, metric.help,
                   name_of(metric.type));
    for (const Metric::Sample& sample : metric.samples) append_sample(text, metric, sample);
  }
  return text;
}

std::unique_ptr<Codec> metrics_codec(const Request& request, const Endpoint& endpoint) {
  return std::make_unique<MetricsCodec>(request, endpoint);
}

}  // namespace starling::gateway::http
