// The escapes of JSON's strings, in text that need not be JSON. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kontiki::records {

// Each escape becomes its character, in UTF-8. A wrong one stays as it is.
std::string unescaped(std::string_view text);
// The escape of half a surrogate pair becomes that of U+FFFD, which has the same length.
std::string without_half_surrogates(std::string_view text);

}  // namespace kontiki::records
