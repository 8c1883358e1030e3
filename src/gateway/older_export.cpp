#include "gateway/older_export.hpp"

#include "gateway/arguments.hpp"
#include "port/complete_read.hpp"

namespace starling::gateway {

void OlderExport::on_request(Operation& operation, BytesView params) {
  if (std::holds_alternative<op::Hello>(operation.action))
    older_kvcli_ = Arguments(params, *operation.method).bytes_option("client") == "kvcli";
  const auto* scan = std::get_if<op::Scan>(&operation.action);
  Options& options = operation.options;
  if (!older_kvcli_ || scan == nullptr || scan->atomic || options.keys_only) return;
  // No other command reads the values of all buckets.
  if (scan->bucket == port::every_bucket && options.r == QuorumLevel()) options.r = port::complete_read;
}

}  // namespace starling::gateway
