#include "gateway/results/uploads.hpp"

#include "gateway/results/packer.hpp"
#include "protocol/results/large.hpp"

namespace starling::gateway {
namespace {

struct ProgressView {
  Bytes token;
  std::uint64_t offset{};
  std::uint64_t piece{};
  std::vector<Bytes> ahead{};
  std::optional<BytesView> key{};
  std::optional<std::uint32_t> checksum{};
  std::optional<std::uint64_t> checksum_offset{};
};

struct UploadView : UploadList::Item {
  std::string id;
};

}  // namespace

void pack_progress(wire::Packer& packer, const Call& call, const Progress& progress) {
  large::UploadToken token = progress.token;
  ProgressView view{encode(signed_with(call.secret, token)), token.bytes, progress.piece};
  if (const auto& given = progress.found_from) {
    view.key = progress.token.key.key();
    view.checksum = given->checksum;
    if (given->checksum) view.checksum_offset = given->bytes;
  }
  // A token ahead must claim neither that the pieces before it are stored, nor their checksum.
  token.complete_to = token.known_stored();
  token.checksum.reset();
  for (std::size_t i = 0; i < progress.ahead; ++i) {
    token.bytes += progress.piece;
    view.ahead.push_back(encode(signed_with(call.secret, token)));
  }
  pack_as(packer, results::UploadProgress(), view);
}

void pack_uploads(wire::Packer& packer, const UploadList& list) {
  packer.pack_array(static_cast<std::uint32_t>(list.uploads.size()));
  for (const UploadList::Item& item : list.uploads) {
    const format::large::UploadId& id = item.end.upload;
    pack_as(packer, results::Upload(), UploadView{item, to_hex(id.begun.unix_ms) + to_hex(id.chance)});
  }
}

}  // namespace starling::gateway
