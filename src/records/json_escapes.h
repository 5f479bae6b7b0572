// The escapes of JSON's strings, in text that need not be JSON. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::records {

// Each escape becomes its character, in UTF-8. A wrong one stays as it is.
std::string unescaped(std::string_view text);
// The escape of half a surrogate pair becomes that of U+FFFD, which has the same length.
std::string without_half_surrogates(std::string_view text);

// Boost.JSON reads a string byte by byte from its first escape on, and a job's value begins with one. This replaces the
// escapes \" and \\ by two bytes that UTF-8 lacks. It returns nothing if the text has those bytes, or if that gains no time.
std::optional<std::string> with_masked_escapes(std::string_view text);
// Turns those bytes of a parsed string into the characters that they stand for.
void unmask(std::span<char> parsed);
bool has_masks(std::string_view text);

}  // namespace kontiki::records
