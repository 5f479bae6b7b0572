#include "sasl/mechanism.h"

namespace kontiki::sasl {

std::string_view to_string(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::kScramSha256:
      return "SCRAM-SHA-256";
    case Mechanism::kScramSha512:
      return "SCRAM-SHA-512";
    case Mechanism::kPlain:
      return "PLAIN";
    case Mechanism::kOauthBearer:
      return "OAUTHBEARER";
  }
  return "?";
}

std::optional<Mechanism> find_mechanism(std::string_view name) {
  if (name == to_string(Mechanism::kOauthBearer)) return Mechanism::kOauthBearer;
  for (const Mechanism mechanism : kMechanisms)
    if (to_string(mechanism) == name) return mechanism;
  return std::nullopt;
}

}  // namespace kontiki::sasl
