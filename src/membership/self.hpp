#pragma once

#include <string>

#include "wire/messages.hpp"

namespace starling::membership {

/// What we say of ourselves, and how we answer what others say of us. Nobody else raises our
/// incarnation (SWIM §4.2); a later one refutes an accusation. The generation grows with each boot
/// and beats every incarnation of an earlier one.
class Self {
 public:
  explicit Self(wire::MemberUpdate statement);

  enum class Heard {
    known,     ///< nothing to answer
    stale,     ///< an accusation that we have answered already: the accuser has not heard
    refuted,   ///< accused: we have raised our incarnation
    outgrown,  ///< others know a later life of ours than this directory does: we have gone past it
    rivalled,  ///< another process lives with our identity: we have gone past it, and it has to stop
    copied,    ///< likewise, and it is we who have to stop
  };
  Heard hear(const wire::MemberUpdate& said);

  /// The durable book knows an earlier life of this node: ours is later.
  void outlive(const wire::MemberUpdate& earlier);
  /// Others have confirmed that our directory is the one that they know: of two lives at once the other one is the
  /// copy.
  void trust() { is_trusted_ = true; }
  /// From here on everything we say is that we left.
  void leave();
  /// Changes the addresses, and raises the incarnation so that they replace the old ones everywhere.
  void move_to(Address peer, Address client);
  void set_http(std::string address);

  const wire::MemberUpdate& statement() const { return statement_; }
  NodeId id() const { return statement_.node; }
  bool has_left() const { return statement_.state == wire::MemberState::left; }

 private:
  Heard answer_later_life(const wire::MemberUpdate& said);
  Heard answer_rival(const wire::MemberUpdate& said);
  bool answer(std::uint32_t incarnation);
  bool begin_generation_after(Generation earlier);

  wire::MemberUpdate statement_;
  bool has_outgrown_{};
  bool is_trusted_{};
  std::uint32_t rivalries_{};
};

}  // namespace starling::membership
