#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "kvcli/parsing/grammar_builder.hpp"
#include "starling/links.hpp"

/// The commands about linked sites and the consumers of the change feed.
namespace starling::cli {

/// Each command uses some of them.
struct LinkArguments {
  std::string name;
  std::vector<std::string> addresses;
  std::string login;  ///< a path, or the file's content
  std::string home;
  std::string direction;
  std::string user;
  std::vector<std::string> buckets;
  std::chrono::milliseconds wait_max = std::chrono::milliseconds::max();
  bool repair{};
  bool force{};
  api::PromoteOptions promotion;
};

using LinkCommand = ExitCode(Session&, api::Client&, const LinkArguments&);
LinkCommand add_link, set_link, suspend_link, resume_link, remove_link, promote_site, add_consumer, remove_consumer;
LinkCommand wait_for_links, verify_link;

ExitCode list_links(Session& session, api::Client& client);
ExitCode list_consumers(Session& session, api::Client& client);
/// Prints the table of links and consumers, which must not be empty.
void print_links(const std::vector<api::LinkStatus>& links);
/// Prints an empty line and the table of homes, if there are any.
void print_homes(const std::vector<api::HomeStatus>& homes);

/// Returns the calls for links. Only an explicit --timeout replaces their own, which is longer than kvcli's default.
api::Links links_of(const Session& session, api::Client& client);
/// Reports a failure without the usual advice, which is about this cluster's keys and kvcli's own login.
ExitCode report_link_error(const api::Error& error);

/// Adds the groups `link` and `feed`.
void add_site_commands(const Builder& build);

}  // namespace starling::cli
