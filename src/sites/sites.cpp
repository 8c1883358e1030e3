#include "sites/sites.hpp"

#include <set>
#include <utility>

#include "sites/commands/add.hpp"
#include "sites/commands/close_history.hpp"
#include "sites/commands/resume.hpp"
#include "sites/commands/verify.hpp"
#include "sites/commands/wait.hpp"
#include "sites/homes/promotion.hpp"
#include "sites/maintenance.hpp"
#include "sites/pull/links.hpp"
#include "sites/source_requests.hpp"

namespace starling::sites {

struct Sites::State {
  State(LocalSite& own_feed, std::uint64_t boot_nonce, homes::Drain drain)
      : local(own_feed), homes(local, boot_nonce, std::move(drain)), links(local, homes), maintenance(local, homes) {}

  /// Runs a command, which gets the callback that answers its client.
  template <class Reply>
  void run(port::ClientToken client, const std::function<void(Callback<Reply>)>& command) {
    constexpr std::size_t commands_max = 32;
    clients.insert(client);
    if (clients.size() > commands_max)
      return answer(client, port::Failure{{ErrorCode::overloaded, "the node runs too many link commands: try again"}});
    command([this, client](Result<Reply> reply) {
      if (!reply) return answer(client, port::Failure{reply.error()});
      answer(client, *std::move(reply));
    });
  }

  void answer(port::ClientToken client, port::ClientReply reply) {
    if (clients.erase(client) > 0) local.runner().out().answer(client, std::move(reply));
  }

  LocalSite& local;
  homes::Service homes;
  Links links;
  Maintenance maintenance;
  std::set<port::ClientToken> clients;  ///< that wait for an answer
};

Sites::Sites(LocalSite& local, std::uint64_t boot_nonce, homes::Drain drain)
    : state_(std::make_unique<State>(local, boot_nonce, std::move(drain))) {
  serve_source_requests(local);
}

Sites::~Sites() = default;

void Sites::poll() {
  state_->local.poll();
  state_->links.poll();
  state_->maintenance.poll();
}

void Sites::on_client(port::ClientToken client, port::LinkAddRequest request) {
  state_->run<port::LinkAddReply>(client, [&](const auto& then) { add_link(state_->local, std::move(request), then); });
}

void Sites::on_client(port::ClientToken client, port::LinkResumeRequest request) {
  state_->run<port::PolicyReply>(client,
                                 [&](const auto& then) { resume_link(state_->local, std::move(request), then); });
}

void Sites::on_client(port::ClientToken client, const port::LinkWaitRequest& request) {
  state_->run<port::LinkWaitReply>(client,
                                   [&](const auto& then) { wait_for_links(state_->local.runner(), request, then); });
}

void Sites::on_client(port::ClientToken client, const port::LinkVerifyRequest& request) {
  state_->run<port::LinkVerifyReply>(client,
                                     [&](const auto& then) { verify_link(state_->local.runner(), request, then); });
}

void Sites::on_client(port::ClientToken client, const port::PromoteRequest& request) {
  state_->run<port::PromoteReply>(client,
                                  [&](const auto& then) { homes::promote(state_->local.runner(), request, then); });
}

void Sites::on_client(port::ClientToken client, const port::CloseHistoryRequest& request) {
  state_->run<port::BackupReply>(client,
                                 [&](const auto& then) { close_history(state_->local.runner(), request, then); });
}

void Sites::on_stop() {
  state_->links.stop();
  while (!state_->clients.empty())
    state_->answer(*state_->clients.begin(),
                   port::Failure{{ErrorCode::not_ready, "the node is stopping; repeat the command at another node"}});
}

std::vector<wire::LinkReport> Sites::reports(const port::View& view) const {
  std::vector<wire::LinkReport> all = state_->links.reports(view);
  for (wire::LinkReport& report : all) report.has_discarded = state_->maintenance.has_discarded();
  return all;
}

}  // namespace starling::sites
