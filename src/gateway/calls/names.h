// Names: the fields or parameters of a request that follows another product's API. Its clients send names that mean
// nothing here, so an unknown name is taken, and the log says so. A name is refused if it was meant to change the result.
#pragma once

#include "gateway/calls/call.h"

#include <string>
#include <string_view>

namespace kontiki::gateway {

// Each list has blanks between its names. A misspelled name of `obeyed` is refused. So is any spelling of a name of
// `refused`, and a request for a dry run.
struct Names {
  std::string_view obeyed = {};
  std::string_view refused = {};   // they have an effect elsewhere
  std::string_view harmless = {};  // the result is the same without them
  std::string_view content = {};  // if this field is missing, an unknown one may hold its data and is refused
};

// Sets `error` as JsonFields does. A field whose value is null says nothing.
JsonFields fields_named(Call& call, const json::value& object, const Names& names, std::string& error);
Outcome<> check_parameters(Call& call, const Names& names);
// Reads the body of a request that needs none.
Task<> check_needless_body(Call& call);

}  // namespace kontiki::gateway
