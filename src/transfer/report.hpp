#pragma once

#include "transfer/transfer.hpp"

namespace starling::transfer {

/// Returns this node's progress in the ring change that is under way.
wire::ChangeReport report_change(const Transfer& transfer, const port::View& view);

}  // namespace starling::transfer
