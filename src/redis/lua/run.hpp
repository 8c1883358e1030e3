#pragma once

#include <optional>

#include <lua.hpp>

#include "redis/lua/arena.hpp"
#include "redis/lua/collisions.hpp"
#include "redis/lua/script.hpp"

namespace starling::redis::lua {

/// Limits a string, each of a table's two parts, a command and the reply.
inline constexpr std::size_t block_bytes_max = std::size_t{8} << 20;
/// Limits the recursion of replies, JSON, MessagePack and patterns.
inline constexpr int nesting_max = 1000;

/// Prices of work outside Lua's instructions. A step should take under 10 ns.
namespace cost {
inline constexpr std::size_t copied_bytes_per_step = 64;
inline constexpr std::size_t scanned_bytes_per_step = 4;
inline constexpr std::size_t value = 4;    ///< a call, an allocation, or a value that is converted
inline constexpr std::size_t number = 30;  ///< formatted or parsed
inline constexpr std::size_t error = 600;  ///< a C++ exception
}  // namespace cost

/// The settings of one run, which the `redis` and `math` libraries use.
struct Context {
  const CommandRunner* runner{};
  bool may_write{};
  std::uint64_t random{};                        ///< the generator's state
  resp::Version version = resp::Version::resp2;  ///< of redis.setresp
};

/// One use of a Lua state. Counts its steps and memory, and aborts it at a limit.
class Run {
 public:
  Run(Arena& arena, std::int64_t& steps_left, ScriptClock clock);

  static Run& of(lua_State* state);
  /// The `lua_Alloc`, whose user data is the run.
  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t size);

  /// Counts the instructions of the coroutine that runs next.
  void enter(lua_State* state);
  /// Takes steps, and aborts if none are left or the run was aborted before. Lua catches every exception, so each
  /// function that makes a protected call must call this afterwards.
  void charge(std::size_t steps);
  /// Ends the script with a C++ exception, which unlike a Lua error runs no handler of xpcall.
  [[noreturn]] void abort(Error error);
  void check_size(std::size_t bytes);
  void check_depth(int depth);
  const std::optional<Error>& failure() const { return failure_; }

  Context context;

 private:
  void charge_time();

  Arena& arena_;
  CollisionForecast collisions_;
  std::int64_t& steps_left_;
  std::int64_t allowance_;
  ScriptClock clock_;
  Duration started_;
  std::int64_t timed_at_;  ///< the steps left when the clock was last read
  lua_State* running_{};
  int hook_period_ = 100;  ///< in instructions
  std::optional<Error> failure_;
};

inline void charge(lua_State* state, std::size_t steps) { Run::of(state).charge(steps); }

/// Builds a string within the run's limits.
class Buffer {
 public:
  explicit Buffer(lua_State* state) : run_(Run::of(state)) {}

  void append(BytesView more);
  /// Appends for msgpack-c's packer.
  void write(const char* data, std::size_t size) { append({data, size}); }
  BytesView view() const { return bytes_; }
  Bytes take() { return std::move(bytes_); }

 private:
  Run& run_;
  Bytes bytes_;
};

}  // namespace starling::redis::lua
