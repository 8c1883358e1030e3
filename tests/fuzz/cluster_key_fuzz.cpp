#include "fuzz.hpp"
#include "security/cluster_key.hpp"
#include "security/tls.hpp"

/// A file that is given as the cluster key, or as the operator's certificate and its key.
namespace starling::fuzz::cluster_key_fuzzer {

void try_input(BytesView input) {
  if (const auto own = security::OperatorCertificate::parse(input, input)) {
    (void)own->expires();
    ensure(!own->subject().contains('\n'), "a subject that breaks a log line");
  }
  const Result<security::ClusterKeys> keys = security::parse_cluster_keys(input);
  if (!keys) return ensure(!keys.error().message.empty(), "an error without words");
  ensure(!keys->empty(), "a key file without a key");
  for (const security::ClusterKey& key : *keys) {
    const auto again = security::parse_cluster_keys(key.file_text());
    ensure(again && again->front() == key && again->front().admin_token() == key.admin_token(),
           "a key that changes when it is written");
  }
}

const Fuzzer fuzzer("cluster_key", try_input);

}  // namespace starling::fuzz::cluster_key_fuzzer
