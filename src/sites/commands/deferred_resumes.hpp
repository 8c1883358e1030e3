#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "sites/homes/service.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Makes the comparisons for which a `link resume` could not wait (ring::DeferredResume), and concludes those resumes.
///
/// Only a site with a link can ask the other. So the source of a one-way link leaves the comparison to its sink.
class DeferredResumes {
 public:
  DeferredResumes(LocalSite& local, const homes::Service& homes);

  /// Begins the comparisons that are due. Call it about once a second, at one node of the site.
  void poll();

 private:
  /// What has the pending resume.
  enum class Owner : std::uint8_t { link, consumer, source };
  /// The comparisons for one resume.
  struct Attempt {
    std::uint64_t id{};
    std::optional<Instant> due{};  ///< unset while one runs, and after its success
    std::uint32_t failures{};
  };

  void compare(const ring::Link& link, Owner owner, std::uint64_t id);
  void conclude(const std::string& name, ring::SitesChange::Scope scope, ring::DeferredResume outcome,
                std::string author, Callback<wire::Acknowledged> then);

  LocalSite& local_;
  Runner& runner_;
  const homes::Service& homes_;
  std::map<std::pair<ClusterId, Owner>, Attempt> attempts_;
};

}  // namespace starling::sites
