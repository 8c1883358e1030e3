#include "sites/homes/service.hpp"

#include <utility>

#include "sites/homes/copier.hpp"
#include "sites/homes/exchange.hpp"
#include "sites/homes/first_homes.hpp"

namespace starling::sites::homes {

Service::Service(LocalSite& local, std::uint64_t boot_nonce, Drain drain)
    : runner_(local.runner()), random_(hash_words(boot_nonce)) {
  serve_homes(local);
  serve_drains(runner_, std::move(drain));
  serve_atomic_buckets(local);
  runner_.serve<wire::CopyProgress>([this](NodeId, wire::CopyProgress request, const auto& then) {
    wire::CopyProgressReply reply;
    if (Copier* copier = find(request.source); copier != nullptr && runner_.ring().epoch() >= request.epoch)
      reply.partitions = copier->progress();
    then(std::move(reply));
  });
}

void Service::poll(const std::vector<Assignment>& assignments) {
  auto before = std::exchange(copiers_, {});
  for (const Assignment& assignment : assignments) {
    auto kept = before.extract(assignment.source.id);
    const auto copier = kept ? kept.mapped() : std::make_shared<Copier>(runner_, random_.nonzero());
    copiers_[assignment.source.id] = copier;
    copier->poll(assignment);
  }
  for (const auto& [source, copier] : before) copier->stop();
}

Progress Service::copied(ClusterId source, PartitionId partition) const {
  const Copier* copier = find(source);
  return copier != nullptr ? copier->copied(partition) : Progress();
}

std::optional<Error> Service::problem(ClusterId source) const {
  const Copier* copier = find(source);
  return copier != nullptr ? copier->problem() : std::nullopt;
}

Contact Service::contact(ClusterId source, Instant now) const {
  const Copier* copier = find(source);
  return copier != nullptr ? copier->contact(now) : Contact();
}

void Service::resync(ClusterId source, PartitionId partition) {
  if (Copier* copier = find(source)) copier->resync(partition);
}

Copier* Service::find(ClusterId source) const {
  const auto found = copiers_.find(source);
  return found == copiers_.end() ? nullptr : found->second.get();
}

}  // namespace starling::sites::homes
