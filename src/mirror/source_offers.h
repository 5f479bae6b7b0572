// The requests that a source offers. Old Kafkas and hosted services lack some.
#pragma once

#include "mirror/imports.h"

#include <string>
#include <vector>

namespace kontiki::mirror {

struct SourceOffers {
  bool has_settings = true;
  std::vector<std::string> notes = {};  // a sentence for each missing request
};

// Fails if no record can be copied.
Task<SourceOffers> offers_of(Client& source);

}  // namespace kontiki::mirror
