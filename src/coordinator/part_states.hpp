#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace starling::coordinator {

/// Holds what requests share with their parts (InFlight::start_part()). A request owns its state through a handle. A
/// part may outlive the request, so it keeps only the state's `id`.
template <class State>
class PartStates {
 public:
  struct Erase {
    PartStates* table{};
    void operator()(const State* state) const { table->states_.erase(std::uint64_t{state->id}); }
  };
  using Handle = std::unique_ptr<State, Erase>;

  Handle add(State state) {
    state.id = ++last_id_;
    return {&states_.emplace(last_id_, std::move(state)).first->second, Erase{this}};
  }

  /// Returns null if the request has given the state up.
  State* find(std::uint64_t id) {
    const auto found = states_.find(id);
    return found == states_.end() ? nullptr : &found->second;
  }

 private:
  std::map<std::uint64_t, State> states_;
  std::uint64_t last_id_{};
};

}  // namespace starling::coordinator
