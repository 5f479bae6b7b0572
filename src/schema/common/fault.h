// Fault: ends a parse, a comparison or a decoding from any depth. It is thrown and caught within this module.
#pragma once

#include "schema/schema.h"

#include <fmt/format.h>

namespace kontiki::schema {

struct Place {
  int line = 0;  // from 1; 0: unknown
  int column = 0;
};

struct Fault {
  std::string message;
  Place place = {};
  bool too_large = false;

  std::string text() const;
};

// A user's text for a message: in quotes, printable and short.
std::string cited(std::string_view text);
// Without a byte order mark. Throws if the text is too long.
std::string_view bare_text(std::string_view text);

// Calls `read`, and names the reference in its Fault.
template <class Read>
void in_reference(std::string_view name, const Read& read) {
  try {
    read();
  } catch (const Fault& fault) {
    throw Fault{fmt::format("in the reference {}: {}", cited(name), fault.text()), {}, fault.too_large};
  }
}

// A count that throws when it passes its bound.
class Allowance {
 public:
  Allowance(std::size_t most, std::string_view unit) : most_(most), unit_(unit) {}
  void spend(std::size_t count = 1);

 private:
  std::size_t most_;
  std::string_view unit_;
  std::size_t spent_ = 0;
};

}  // namespace kontiki::schema
