#pragma once

#include <cstdint>

#include "gateway/tasks/scheduler.hpp"

namespace starling::gateway {

/// Runs an operation without a task, if it is one core request whose reply is the result. The request, its charge and
/// the result are the same as with a task.
class OneStep {
 public:
  OneStep(Scheduler& scheduler, Operation& operation, std::uint64_t tag)
      : scheduler_(scheduler), operation_(operation), tag_(tag) {}

  /// Admits and sends an authorised operation. Returns false, and leaves it as it was, if it needs a task.
  bool start();

 private:
  bool start(op::Get& get);
  bool start(op::Put& put);
  bool start(op::Atomic& atomic);
  /// Returns whether the budget allows so many bytes. If not, the operation has failed.
  bool admit(std::size_t bytes);
  const Gateway& gateway() const { return scheduler_.gateway(); }

  Scheduler& scheduler_;
  Operation& operation_;
  std::uint64_t tag_;
};

}  // namespace starling::gateway
