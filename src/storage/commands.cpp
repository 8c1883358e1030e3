#include "storage/commands.hpp"

#include "base/reconstruct.hpp"

namespace starling::storage {

Command::Command() = default;
Command::Command(const Command&) = default;
Command::Command(Command&&) noexcept = default;
Command& Command::operator=(const Command& other) { return *this = Command(other); }
Command& Command::operator=(Command&& other) noexcept { return reconstruct(*this, std::move(other)); }
Command::~Command() = default;

Answer::Answer() = default;
Answer::Answer(const Answer&) = default;
Answer::Answer(Answer&&) noexcept = default;
Answer& Answer::operator=(const Answer& other) { return *this = Answer(other); }
Answer& Answer::operator=(Answer&& other) noexcept { return reconstruct(*this, std::move(other)); }
Answer::~Answer() = default;

}  // namespace starling::storage
