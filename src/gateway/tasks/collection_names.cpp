#include "gateway/tasks/collection_names.hpp"

#include <algorithm>

namespace starling::gateway {
namespace {

class CollectionNames final : public Task::State {
 public:
  CollectionNames(Task& task, Bytes bucket, Then<port::ClientReply&&> then)
      : task_(task), bucket_(std::move(bucket)), then_(std::move(then)) {}

  void start(port::ScanRequest request) {
    if (!request.cursor.empty() &&
        (request.cursor.front() != cursor_mark || request.cursor.size() > ring::key_bytes_max))
      return task_.fail({ErrorCode::invalid, "the cursor is not from a list of collections"});
    request.cursor.erase(0, 1);
    request.limit = request.limit == 0 ? names_max : std::min(request.limit, names_max);
    request.items = request.collections = true;
    read(std::move(request), [this](port::ScanReply&& page) {
      page_ = std::move(page);
      for (port::ScanReply::Item& name : page_.items) find_item(name, {});
    });
  }

 private:
  static constexpr std::uint32_t names_max = 128;  ///< their queries run together
  static constexpr char cursor_mark = 'c';         ///< a name may begin like an encrypted cursor

  void find_item(port::ScanReply::Item& name, Bytes cursor) {
    port::QueryRequest query{.range = {ring::collection_prefix(bucket_, name.key)},
                             .cursor = std::move(cursor),
                             .limit = 1,
                             .shows = port::QueryRequest::Shows::names,
                             .r = task_.options().r,
                             .timeout = task_.options().timeout};
    read(std::move(query), [this, &name](port::ScanReply&& page) {
      name.deleted = page.items.empty();
      if (name.deleted && !page.cursor.empty()) find_item(name, std::move(page.cursor));
    });
  }

  void read(port::ClientRequest request, Then<port::ScanReply&&> take) {
    ++running_;
    task_.send(Purpose::client, std::move(request), [this, take = std::move(take)](port::ClientReply&& reply) {
      auto* page = std::get_if<port::ScanReply>(&reply);
      if (!then_) return;  // another read has failed
      if (page == nullptr) return std::exchange(then_, {})(std::move(reply));
      take(std::move(*page));
      if (--running_ > 0) return;
      std::erase_if(page_.items, [](const port::ScanReply::Item& name) { return name.deleted; });
      if (!page_.cursor.empty()) page_.cursor.insert(0, 1, cursor_mark);
      then_(std::move(page_));
    });
  }

  Task& task_;
  Bytes bucket_;
  Then<port::ClientReply&&> then_;
  port::ScanReply page_;
  std::size_t running_{};
};

}  // namespace

void list_collections(Task& task, op::Scan scan, Then<port::ClientReply&&> then) {
  auto& names = task.make<CollectionNames>(scan.bucket, std::move(then));
  names.start(std::move(scan));
}

}  // namespace starling::gateway
