#pragma once

#include "wire/messages.hpp"

namespace starling::wire {

/// The message that answers a request: what a refusal of it has to be.
ReadReply reply_type(const ReadRequest&);
MergeReply reply_type(const MergeRequest&);
MergeReply reply_type(const StandInRequest&);
ScanReply reply_type(const ScanRequest&);
RepairViews reply_type(const RepairMarks&);
PullReply reply_type(const PullRequest&);
SumsReply reply_type(const SumsRequest&);
DigestsReply reply_type(const DigestsRequest&);
LeftoverReply reply_type(const LeftoverOffer&);
template <class Request>
using ReplyTo = decltype(reply_type(std::declval<Request>()));

}  // namespace starling::wire
