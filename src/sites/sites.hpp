#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "port/backup.hpp"
#include "port/link_commands.hpp"
#include "port/promotion.hpp"
#include "sites/homes/drain.hpp"
#include "sites/local/local_site.hpp"
#include "wire/link_report.hpp"

/// Links between clusters (docs/internals/sites.md).
namespace starling::sites {

/// Runs this node's share of its cluster's links, and the commands about them. The rules of Runner apply.
class Sites {
 public:
  Sites(LocalSite& local, std::uint64_t boot_nonce, homes::Drain drain);
  ~Sites();

  /// Follows the policy and the ring, and keeps the links going. Call it about once a second while the node serves.
  void poll();
  void on_client(port::ClientToken client, port::LinkAddRequest request);
  void on_client(port::ClientToken client, port::LinkResumeRequest request);
  void on_client(port::ClientToken client, const port::LinkWaitRequest& request);
  void on_client(port::ClientToken client, const port::LinkVerifyRequest& request);
  void on_client(port::ClientToken client, const port::PromoteRequest& request);
  void on_client(port::ClientToken client, const port::CloseHistoryRequest& request);
  /// Stops the links, and ends the commands that are under way.
  void on_stop();

  /// Returns a report on each link and consumer. It needs no Runner::run().
  std::vector<wire::LinkReport> reports(const port::View& view) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace starling::sites
