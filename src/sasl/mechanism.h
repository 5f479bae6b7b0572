// Mechanism: the ways to log in that this program knows (SASL, RFC 4422). Values.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki::sasl {

enum class Mechanism : std::uint8_t { kScramSha256, kScramSha512, kPlain, kOauthBearer };

// Those with a password.
inline constexpr std::array kMechanisms{Mechanism::kScramSha256, Mechanism::kScramSha512, Mechanism::kPlain};

// As the protocol writes it.
std::string_view to_string(Mechanism mechanism);
std::optional<Mechanism> find_mechanism(std::string_view name);

}  // namespace kontiki::sasl
