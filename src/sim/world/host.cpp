#include "sim/world/host.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "flow/demand.hpp"
#include "flow/work.hpp"
#include "sim/world/connection.hpp"

namespace starling::sim {

/// What the driver does with each effect.
struct CarryOut {
  Host& host;

  void operator()(port::SendMessage&& effect) {
    ensure(effect.to != host.id(), "a message to itself would make a node give up its own requests");
    host.network_.send(host.index_, effect.to, effect.message);
  }
  void operator()(port::SendToAddress&& effect) { host.network_.send(host.index_, effect.to, effect.message); }
  void operator()(port::SendDatagram&& effect) {
    host.network_.send_datagram(host.index_, effect.to, std::move(effect.bytes));
  }
  void operator()(port::Introduce&& effect) { host.network_.introduce(host.index_, effect.node, effect.address); }
  void operator()(port::ForgetPeer&& effect) { host.network_.forget(host.index_, effect.node); }
  void operator()(port::ArmTimer&& effect) { host.arm(effect.ticket, effect.at); }
  void operator()(port::Store&& effect) { host.disk_.submit(effect.ticket, std::move(effect.command)); }
  void operator()(port::AnswerClient&& effect) {
    auto asked = host.asked_.extract(effect.token);
    ensure(!asked.empty(), "a client is answered twice, or one who did not ask");
    host.agenda_.after(50us, [answered = std::move(asked.mapped().answered),
                              reply = std::move(effect.reply)]() mutable { answered(std::move(reply)); });
  }
  void operator()(port::SiteCall&& effect) {
    auto answered = [&caller = host, life = host.life_, ticket = effect.ticket](Result<Bytes> payload) {
      if (life == caller.life_) caller.receive(port::SiteAnswer{ticket, std::move(payload)});
    };
    host.call_site(host.index_, std::move(effect), answered);
  }
  void operator()(port::SweepChunks&& effect) {
    host.agenda_.after(50us, [&node = host, life = host.life_, effect] {
      if (life != node.life_) return;
      using Sweep = gateway::op::Sweep;
      const Sweep sweep{node.clock_.wall(), effect.urgent ? Sweep::Mode::urgent : Sweep::Mode::scheduled};
      call(node, {&gateway::method_named("uploads.sweep"), {}, sweep}, [&node, life, effect](auto results) {
        const auto* done = results ? std::get_if<gateway::Done>(&results->outcome) : nullptr;
        if (life == node.life_)
          node.receive(port::ChunksSwept{effect.ticket, done ? done->uploads_left : std::nullopt});
      });
    });
  }
  void operator()(port::JoinedCluster&& effect) { host.hello_.cluster = effect.cluster; }
  void operator()(port::BecameReady&&) {
    host.ready_ = true;
    if (host.on_ring_adopted) host.on_ring_adopted();
  }
  void operator()(port::Halt&& effect) { host.halted_ = std::move(effect); }
  void operator()(port::Notice&& effect) {
    host.notices_[effect.kind] += effect.times;
    if (host.on_notice) host.on_notice(effect);
    if (effect.kind == port::NoticeKind::ring_adopted && host.on_ring_adopted) host.on_ring_adopted();
  }
};

Host::Host(Agenda& agenda, Network& network, Trace& trace, node::Config config, Random random)
    : agenda_(agenda),
      network_(network),
      trace_(trace),
      config_(std::move(config)),
      random_(random),
      index_(network.attach(*this)),
      disk_(agenda, random_.fork()),
      clock_(agenda) {
  gateway_->ignores_one_step = index_ % 3 == 2;
  gateway_->wall_time = [this] { return clock_.wall(); };
  gateway_->now = [&agenda] { return agenda.now(); };
  gateway_->older_member = [this](const ring::PeerFeature& feature) {
    return up() ? node_->older_member(feature.since.protocol) : "";
  };
  gateway_->partitions = [this] { return up() ? node_->partitions() : 0; };
  disk_.on_answered = [this](port::Ticket ticket, Result<storage::Answer> answer) {
    stored_.emplace_back(port::StorageAnswered{ticket, std::move(answer)});
  };
  disk_.after_answers = [this] { receive_all(std::exchange(stored_, {})); };
  disk_.on_broken = [this](Error error) {
    port::Outbox out;
    out.add(port::Halt{.failed = true, .why = std::move(error.message)});
    carry_out(out);
  };
}

void Host::start() {
  if (up()) return;
  auto boot = disk_.boot();
  failed_to_open_ = !boot;
  if (!boot) {
    disk_.crash();
    halted_ = port::Halt{.failed = true, .why = boot.error().message};
    return;
  }
  hello_ = {.newest = config_.speaks,
            .cluster = {},
            .node = boot->node,
            .generation = boot->generation,
            .peer = config_.peer};
  halted_.reset();
  if (on_started) on_started(*boot);
  const std::uint64_t secrets_seed = boot->nonce;
  node_ = std::make_unique<node::Node>(config_, std::move(*boot), random_.fork(), port::seeded_secrets(secrets_seed));
  port::Outbox out;
  node_->start(clock_.now(), out);
  carry_out(out);
}

void Host::kill() {
  if (!up()) return;
  end_process();
  disk_.crash();
  clock_.restart();
}

void Host::end_process() {
  node_.reset();
  ++life_;
  ready_ = false;
  frozen_ = false;
  is_busy_ = false;
  kept_.clear();
  queued_.clear();
  told_of_.clear();
  network_.on_down(index_);
  for (auto& [token, waiting] : std::exchange(asked_, {}))
    agenda_.after(100us, [answered = std::move(waiting.answered)] { answered(std::nullopt); });
}

void Host::renumber(Address peer) {
  config_.peer = hello_.peer = peer;
  port::Outbox out;
  node_->step(node::AddressChanged{peer, config_.client}, clock_.now(), out);
  carry_out(out);
}

void Host::resolve_seeds(const std::vector<Address>& seeds) {
  config_.seeds = seeds;
  receive(port::SeedsResolved{seeds});
}

void Host::ask_to_stop() {
  ready_ = false;
  receive(port::StopAsked{});
}

void Host::thaw() {
  frozen_ = false;
  step_all(std::exchange(kept_, {}));
}

void Host::ask(port::ClientRequest request, Answered answered, port::Priority priority) {
  if (!up()) return agenda_.after(100us, [answered = std::move(answered)] { answered(std::nullopt); });
  const port::ClientToken token{++last_token_};
  const Duration may_wait = std::holds_alternative<port::SiteRequest>(request) ? 30s : 0s;
  asked_.emplace(token, Asked{std::move(answered), agenda_.now() + may_wait});
  receive(port::ClientAsked{token, std::move(request), clock_.wall(), priority});
}

std::size_t Host::owes() const {
  const auto is_due = [this](const auto& entry) { return entry.second.due <= agenda_.now(); };
  return static_cast<std::size_t>(std::ranges::count_if(asked_, is_due));
}

void Host::receive(port::Event event) {
  if (!up()) return;
  if (frozen_) return kept_.push_back(std::move(event));
  if (loop_unit_ == Duration()) return step(std::move(event));
  queued_.emplace_back(agenda_.now(), std::move(event));
  if (!is_busy_) take_queued();
}

void Host::receive_all(std::vector<port::Event> events) {
  if (up() && !frozen_ && loop_unit_ == Duration()) return step_all(std::move(events));
  Endpoint::receive_all(std::move(events));
}

void Host::take_queued() {
  is_busy_ = !queued_.empty();
  if (!is_busy_) return;
  port::Event event = std::move(queued_.front().second);
  queued_.pop_front();
  const std::uint64_t life = life_, before = loop_units_;
  step(std::move(event));
  agenda_.after(loop_unit_ * static_cast<Duration::rep>(loop_units_ - before), [this, life] {
    if (life == life_) take_queued();
  });
}

std::optional<Instant> Host::told_of(Epoch epoch) const {
  const auto found = told_of_.lower_bound(epoch);
  return found == told_of_.end() ? std::nullopt : std::optional(found->second);
}

bool Host::record(const port::Event& event) {
  const auto* arrived = std::get_if<port::MessageArrived>(&event);
  if (arrived != nullptr && misses && misses(arrived->message)) return false;
  if (const auto* told = arrived && ready_ ? std::get_if<wire::RingIs>(&arrived->message) : nullptr)
    if (const auto ring = ring::decode_ring(told->ring); ring && !told_of(ring->epoch()))
      told_of_[ring->epoch()] = agenda_.now();
  trace_.mix(agenda_.now(), index_, event);
  return true;
}

void Host::step(port::Event event) {
  if (record(event)) step_recorded({&event, 1});
}

void Host::step_all(std::vector<port::Event> events) {
  std::erase_if(events, [this](const port::Event& event) { return !record(event); });
  if (!events.empty()) step_recorded(events);
}

void Host::step_recorded(std::span<port::Event> events) {
  port::Outbox out;
  node_->set_wall_time(clock_.wall());
  node_->step(events, clock_.now(), out);
  loop_units_ += events.size();
  for (const auto& effect : out.effects()) {
    if (const auto* send = std::get_if<port::SendMessage>(&effect))
      loop_units_ += 4 + flow::work_of(send->message) / 1024;
    if (const auto* answer = std::get_if<port::AnswerClient>(&effect))
      loop_units_ += flow::cost_of(answer->reply) / 1024;
    if (std::holds_alternative<port::Store>(effect)) loop_units_ += 4;
  }
  carry_out(out);
}

void Host::carry_out(port::Outbox& out) {
  for (auto& effect : out.effects()) std::visit(CarryOut{*this}, std::move(effect));
  if (!halted_) return;
  end_process();
  halted_->failed ? disk_.crash() : disk_.stop();
}

/// The clock may have become slower meanwhile: no timer elapses before its time.
void Host::arm(port::Ticket ticket, Instant at) {
  agenda_.at(clock_.when(at), [this, life = life_, ticket, at] {
    if (life != life_) return;
    clock_.now() < at ? arm(ticket, at) : receive(port::TimerElapsed{ticket});
  });
}

std::uint64_t Host::noticed(port::NoticeKind kind) const {
  auto found = notices_.find(kind);
  return found == notices_.end() ? 0 : found->second;
}

}  // namespace starling::sim
