// Decodes base64 with vector instructions. Most bytes of a binary message over HTTP pass here. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace kontiki::sasl {

// Decodes blocks of 32 digits from the start of `text`, and returns the number of digits that it has taken. It stops
// before a block with any other character, and takes none on a processor without AVX2. `out` needs room for three
// bytes of each four digits of `text`.
std::size_t decode_base64_blocks(std::string_view text, char* out);

}  // namespace kontiki::sasl
