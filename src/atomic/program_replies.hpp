#pragma once

#include <optional>
#include <span>

#include "format/receipts.hpp"

/// The replies of programs in their receipts. Every write of a key stores all its receipts again, so only short replies
/// and the newest long ones are kept whole. Of the others there is a hash.
namespace starling::atomic {

/// Returns the content of Receipt::reply for these replies, and reduces older ones to their hash as needed.
Bytes store_replies(Receipts& receipts, BytesView replies);

/// Returns the replies of a receipt, or nothing if it has only a hash that matches none of `known`.
std::optional<Bytes> recall_replies(const Receipt& receipt, std::span<const Bytes> known);

}  // namespace starling::atomic
