#include "sim/model/fault_spec.hpp"

#include <fmt/format.h>

#include <sstream>

namespace starling::sim {

namespace {

using FractionalSeconds = std::chrono::duration<double>;

/// Longer than any run, and short enough for a double to keep its nanoseconds.
constexpr double fault_seconds_max = 86'400;

std::optional<FaultKind> fault_kind_named(std::string_view name) {
  for (std::uint8_t kind = 0; !name_of(FaultKind{kind}).empty(); ++kind)
    if (name_of(FaultKind{kind}) == name) return FaultKind{kind};
  return std::nullopt;
}

}  // namespace

FaultSpec spec_of(const Fault& fault, Instant start) {
  return {.kind = fault.kind,
          .site = fault.site,
          .subject = fault.subject,
          .begins = fault.begins - start,
          .ends = fault.ends - start,
          .choices = fault.choices,
          .description = fault.what + "; then " + fault.mended};
}

std::string to_text(const FaultSpec& spec) {
  std::string text = fmt::format("{} {} {} {:.9f} {:.9f}", name_of(spec.kind), spec.site, spec.subject,
                                 FractionalSeconds(spec.begins).count(), FractionalSeconds(spec.ends).count());
  for (const std::uint64_t choice : spec.choices) text += fmt::format(" {}", choice);
  return spec.description.empty() ? text : text + ": " + spec.description;
}

std::optional<FaultSpec> parse_fault_spec(std::string_view text) {
  FaultSpec spec;
  const std::size_t colon = text.find(": ");
  if (colon != std::string_view::npos) spec.description = text.substr(colon + 2);
  std::istringstream fields{std::string(text.substr(0, colon))};
  std::string name;
  double begins = 0;
  double ends = 0;
  if (!(fields >> name >> spec.site >> spec.subject >> begins >> ends)) return std::nullopt;
  while (!fields.eof() && !(fields >> std::ws).eof())
    if (!(fields >> spec.choices.emplace_back())) return std::nullopt;
  const auto kind = fault_kind_named(name);
  if (!kind || begins < 0 || ends < begins || ends > fault_seconds_max) return std::nullopt;
  spec.kind = *kind;
  spec.begins = std::chrono::round<Duration>(FractionalSeconds(begins));
  spec.ends = std::chrono::round<Duration>(FractionalSeconds(ends));
  return spec;
}

}  // namespace starling::sim
