// The keywords of JSON Schema, drafts 4 to 2020-12: the shape of each value, and the rule for a change of it.
// Any other key is an annotation.
#pragma once

#include "schema/common/json_tree.h"

namespace kontiki::schema {

// Sets of the types of JSON's values.
using JsonTypes = unsigned;
constexpr JsonTypes kNulls = 1, kBooleans = 2, kIntegers = 4, kFractions = 8, kStrings = 16, kArrays = 32,
                    kObjects = 64;
constexpr JsonTypes kNumbers = kIntegers | kFractions, kAllTypes = 127;

JsonTypes json_types_named(std::string_view name);  // 0: unknown
std::string names_of_types(JsonTypes types);
// The types that `type`, `enum` and `const` allow.
JsonTypes allowed_types(const Json& schema);

struct Keyword {
  enum class Shape : std::uint8_t {
    kAny,
    kNumber,
    kNumberOrBool,
    kBool,
    kString,
    kArray,
    kNames,
    kTypes,
    kSchema,
    kSchemas,
    kSchemaOrSchemas,
    kSchemaMap,
    kDependencies
  };
  enum class Rule : std::uint8_t {
    kStructure,  // it holds or combines schemas, and constrains nothing itself
    kOwn,        // the comparison has code for it
    kLower,      // it may fall or go
    kUpper,      // it may rise or go
    kWider,      // its schema may accept more, or go
    kSame,       // it may only go
  };

  Shape shape;
  Rule rule;
  JsonTypes types = kAllTypes;  // that it constrains
  // If the reader has the keyword, these ones must be the same in both schemas.
  std::vector<std::string_view> tied = {};
};

const Keyword* keyword_named(std::string_view name);

}  // namespace kontiki::schema
