#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/random.hpp"
#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

/// What a long-running program owes the operating system.
namespace starling::runtime {

/// Makes new files and directories accessible to the process's user only.
void make_files_private();

/// A write to a closed connection is an error code, not the end of the process; and as many files
/// (connections) may be open as the system allows.
void prepare_process();

/// Returns the machine's host name.
std::string this_host();

/// Returns a number from the kernel's generator, which earlier ones do not reveal.
std::uint64_t system_random();
/// Chance from the kernel.
Random seeded_random();

/// Whether a service manager asked to be told what the process does.
bool has_service_manager();

/// Tells a service manager, if one asked for it, e.g. "STOPPING=1" (sd_notify(3)).
void notify_service_manager(std::string_view state);

/// Installs the handlers of StopSignals, for a process that polls is_stop_asked() and has no loop.
void install_stop_handlers();
bool is_stop_asked();

/// SIGTERM and SIGINT: the first asks to stop, one that comes a second later or more ends the process on the spot.
/// Those in between are the same wish: who signals a group of processes often reaches each twice.
/// The handlers stay installed after the destructor, so that no signal interrupts the rest of the shutdown.
/// A signal that arrives while no instance exists is delivered to the next one.
class StopSignals {
 public:
  StopSignals(Loop& loop, std::function<void()> asked);
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

 private:
  std::function<void()> asked_;
  Handle<uv_async_t> waker_;
};

}  // namespace starling::runtime
