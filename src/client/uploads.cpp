#include "client/fields.hpp"
#include "client/implementation.hpp"

namespace starling::api {
namespace {

Result<std::vector<UploadInfo>> decode_uploads(wire::Reader result) {
  std::vector<UploadInfo> uploads;
  read_items(result, [&](wire::Reader& item) {
    UploadInfo& upload = uploads.emplace_back();
    read_fields(item, [&](BytesView name, wire::Reader& value) {
      if (name == "id") upload.id = value.bytes();
      if (name == "bucket") upload.bucket = value.bytes();
      if (name == "key") upload.key = value.bytes();
      if (name == "state") upload.state = value.bytes();
      if (name == "bytes") upload.bytes = value.natural();
      if (name == "age_ms") upload.age = client::milliseconds(value);
    });
  });
  return checked(result, std::move(uploads));
}

}  // namespace

Result<std::vector<UploadInfo>> Client::uploads(const UploadListOptions& options) {
  auto call = impl_->new_call("uploads.list", Repeat::always, options.timeout);
  call->params = pack_upload_list(options.recent);
  return wait_for<std::vector<UploadInfo>>(impl_->background, [&](Callback<std::vector<UploadInfo>> then) {
    impl_->submit(std::move(call), decode_uploads, std::move(then));
  });
}

Result<void> Client::abort_upload(std::string_view id, std::chrono::milliseconds timeout) {
  auto call = impl_->new_call("uploads.abort", Repeat::always, timeout);
  call->params = pack_upload(id, {});
  const auto submit = [&](Callback<bool> then) { impl_->submit(std::move(call), decode_nothing, std::move(then)); };
  return wait_for<bool>(impl_->background, submit).transform([](bool) {});
}

}  // namespace starling::api
