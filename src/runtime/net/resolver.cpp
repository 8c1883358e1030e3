#include "runtime/net/resolver.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace starling::runtime {

namespace {
/// For a name that is not known, or whose node is unreachable. The others have their turn every 30 s.
constexpr std::uint64_t unknown_again_after_ms = 2'000;
constexpr std::uint64_t rounds_of_known = 15;
}  // namespace

std::vector<Address> numeric_seeds(const std::vector<std::string>& seeds) {
  std::vector<Address> numeric;
  for (const std::string& seed : seeds)
    if (const auto address = parse_address(seed)) numeric.push_back(*address);
  return numeric;
}

Resolver::Resolver(Loop& loop, EventSink& sink, Log& log, const std::vector<std::string>& seeds, Reaches reaches)
    : sink_(sink),
      log_(log),
      reaches_(std::move(reaches)),
      names_(loop, [this](const os::Answer& answer) { on_answer(answer); }),
      again_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  again_->data = this;
  take(seeds);
}

void Resolver::take(const std::vector<std::string>& seeds) {
  seeds_ = seeds;
  numeric_ = numeric_seeds(seeds);
  named_.clear();
  for (const std::string& seed : seeds)
    if (auto at = parse_host_port(seed); at && !parse_address(seed)) named_.push_back({.at = *std::move(at)});
}

void Resolver::change_to(const std::vector<std::string>& seeds) {
  if (seeds == seeds_) return;
  take(seeds);
  rounds_ = 0;
  uv_timer_stop(again_.get());
  sink_.handle(port::SeedsResolved{numeric_});
  start();
}

std::vector<Address> Resolver::known() const {
  std::vector<Address> seeds = numeric_;
  for (const Named& seed : named_) seeds.insert(seeds.end(), seed.addresses.begin(), seed.addresses.end());
  return seeds;
}

void Resolver::start() {
  if (named_.empty()) return;
  uv_timer_start(
      again_.get(),
      [](uv_timer_t* timer) {
        if (auto* self = static_cast<Resolver*>(timer->data)) self->look_up();
      },
      0, unknown_again_after_ms);
}

void Resolver::look_up() {
  const bool all = rounds_++ % rounds_of_known == 0;
  for (const Named& seed : named_)
    if (all || seed.addresses.empty() || seed.missed || (reaches_ && !std::ranges::all_of(seed.addresses, reaches_)))
      names_.ask(seed.at.host);
}

void Resolver::on_answer(const os::Answer& answer) {
  bool moved = false;
  for (Named& seed : named_) {
    if (seed.at.host != answer.host) continue;
    const auto before = seed.addresses;
    update(seed, answer);
    moved |= seed.addresses != before;
  }
  if (moved) sink_.handle(port::SeedsResolved{known()});
}

/// While a name cannot be looked up its last addresses are good enough.
void Resolver::update(Named& seed, const os::Answer& answer) {
  auto addresses = addresses_of(answer);
  const std::string name = fmt::format("{}:{}", seed.at.host, seed.at.port);
  if (addresses.empty()) {
    if (!std::exchange(seed.missed, true))
      log_.warning(fmt::format("the seed {} cannot be looked up: {}. Continuing without it, and retrying every {} s",
                               name, answer.why, unknown_again_after_ms / 1000));
    return;
  }
  for (Address& address : addresses) address.port = seed.at.port;
  std::ranges::sort(addresses);
  if (std::exchange(seed.missed, false))
    log_.info(fmt::format("the seed {} can be looked up: it is at {}", name, to_string(addresses.front())));
  seed.addresses = std::move(addresses);
}

}  // namespace starling::runtime
