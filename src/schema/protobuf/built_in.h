// The imports that clients never register: google/type/* and confluent/*. libprotobuf itself has google/protobuf/*.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::schema {

// A .proto text with the names, types and numbers that the wire format of that file has.
std::optional<std::string> built_in_proto(std::string_view path);

}  // namespace kontiki::schema
