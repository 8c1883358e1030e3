#include "kvcli/data/feed_read.hpp"
#include "kvcli/sites/commands.hpp"

namespace starling::cli {
namespace {

using SharedLinkArguments = std::shared_ptr<LinkArguments>;

/// Returns the option of the addresses.
CLI::Option* add_source_options(CLI::App* command, LinkArguments& arguments) {
  CLI::Option* login = command->add_option("--link-login", arguments.login,
                                           "A login file of the other site, for a user with the role link");
  refuse_empty_value(login->option_text("FILE"));
  return command->add_option("address", arguments.addresses, "Client addresses of the other site, as HOST:PORT")
      ->delimiter(',');
}

void add_link_changes(const Builder& build, CLI::App& link, const SharedLinkArguments& arguments) {
  const auto on_site = [&](const std::string& name, const std::string& help, LinkCommand* run) {
    CLI::App* command = build.command(link, name, help, arguments, run);
    // Completion offers the existing sites for SITE.
    command->add_option(name == "add" ? "name" : "site", arguments->name, "This cluster's name for the other site")
        ->required();
    return command;
  };
  CLI::App* add = on_site("add", "Begin to pull another site's data into this cluster", add_link);
  add->footer("A link has one direction. If both sites take writes, add a link at each.");
  add_source_options(add, *arguments)->required();
  refuse_empty_value(tools::add_flag(*add, protocol::first_home, arguments->home)->option_text("here|NAME"));
  add_source_options(on_site("set", "Change a link's addresses or login", set_link), *arguments);
  CLI::App* suspend = on_site("suspend", "Pause the links with a site, and keep no tombstones for them", suspend_link);
  CLI::App* resume = on_site("resume", "Continue the links with a site after a pause", resume_link);
  for (CLI::App* command : {add, resume}) tools::add_flag(*command, protocol::force_link, arguments->force);
  for (CLI::App* command :
       {suspend, resume, on_site("remove", "End the links with a site, and keep the data", remove_link)})
    command->add_option("--direction", arguments->direction, std::string(protocol::link_direction.help))
        ->check(tools::one_of({"from", "to"}))
        ->option_text("from|to");
}

void add_link_checks(const Builder& build, CLI::App& link, const SharedLinkArguments& arguments) {
  build.command(link, "list", "List the links with their lag, and the homes of atomic keys", list_links);
  CLI::App* wait = build.command(link, "wait", "Wait until all earlier writes have crossed, in both directions",
                                 arguments, wait_for_links);
  refuse_empty_value(wait->add_option("site", arguments->name, "The other site; by default all"));
  tools::add_duration(*wait, "--for", arguments->wait_max, "Give up after about this time, and exit with 6")
      ->option_text("TIME");
  CLI::App* verify = build.command(
      link, "verify", "Compare all data with a link's source, and exit with 1 if it differs", arguments, verify_link);
  refuse_empty_value(verify->add_option("site", arguments->name, "The other site, if there are several"));
  tools::add_flag(*verify, protocol::repair_link, arguments->repair);
}

void add_promote(const Builder& build, CLI::App& link, const SharedLinkArguments& arguments) {
  api::PromoteOptions& options = arguments->promotion;
  CLI::App* promote =
      build.command(link, "promote", "Make this site the home of atomic keys and items", arguments, promote_site);
  CLI::Option* buckets = promote->add_option_function<std::vector<std::string>>(
      "bucket", [&options](const auto& names) { options.buckets.insert(names.begin(), names.end()); },
      "The buckets whose home moves here; '' is the default bucket");
  CLI::Option* all = tools::add_flag(*promote, protocol::promote_all, options.all)->excludes(buckets);
  CLI::Option* from = tools::add_flag(*promote, protocol::promote_from, options.from);
  refuse_empty_value(from->option_text("SITE")->excludes(buckets, all));
  tools::add_flag(*promote, protocol::force_promotion, options.force);
}

void add_consumer_commands(const Builder& build, CLI::App& feed, const SharedLinkArguments& arguments) {
  CLI::App* add =
      build.command(feed, "add", "Add a consumer: deletes are kept until it has read them", arguments, add_consumer);
  CLI::App* remove = build.command(feed, "remove", "Remove a consumer", arguments, remove_consumer);
  for (CLI::App* command : {add, remove}) command->add_option("name", arguments->name, "The consumer")->required();
  refuse_empty_value(tools::add_flag(*add, protocol::consumer_user, arguments->user)->option_text("USER"));
  add->add_option("bucket", arguments->buckets, "Keep only the deletes of these buckets, or of that of --bucket");
  add->footer("An existing consumer keeps its buckets, and without --user also its owner.");
  build.command(feed, "list", "List the consumers with their lag", list_consumers);
}

}  // namespace

void add_site_commands(const Builder& build) {
  const auto arguments = std::make_shared<LinkArguments>();
  CLI::App* link = add_group(build.app, "link", "Replicate data between this cluster and other sites");
  add_link_changes(build, *link, arguments);
  add_link_checks(build, *link, arguments);
  add_promote(build, *link, arguments);

  CLI::App* feed = add_group(build.app, "feed", "Follow the changes of the whole cluster");
  add_feed_read_command(build, *feed);
  add_consumer_commands(build, *feed, arguments);
}

}  // namespace starling::cli
