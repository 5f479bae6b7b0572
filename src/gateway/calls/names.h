// Names: the fields or parameters of a request that follows another product's API. Its clients send names that mean
// nothing here, so an unknown name is taken, and the log says so. A name is refused if it was meant to change the result.
#pragma once

#include "gateway/calls/call.h"

#include <string>
#include <string_view>

namespace kontiki::gateway {

// Each list has blanks between its names. Any spelling of a name of `refused` is refused, and so is a request for a dry run.
// A field is also refused if it replaces one of `obeyed` in another spelling, as "enableAutoCommit" does. A typo is refused
// only in a name that Kontiki has added, and beside `content`, where it would drop a part of a record.
struct Names {
  std::string_view obeyed = {};
  std::string_view refused = {};   // they have an effect elsewhere
  std::string_view harmless = {};  // the result is the same without them
  std::string_view content = {};  // if this field is missing, an unknown one may hold its data and is refused
};

// Whether two names differ at most in case and separators.
bool have_same_letters(std::string_view a, std::string_view b);
// Sets `error` as JsonFields does. A field whose value is null says nothing.
JsonFields fields_named(Call& call, const json::value& object, const Names& names, std::string& error);
Outcome<> check_parameters(Call& call, const Names& names);
// Reads the body of a request that needs none.
Task<> check_needless_body(Call& call);

}  // namespace kontiki::gateway
