#include "common/version.hpp"

namespace starling::tools {

std::string version_of(const std::string& program) { return program + " " STARLING_VERSION; }

}  // namespace starling::tools
