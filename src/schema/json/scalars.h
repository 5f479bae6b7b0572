// The comparison of those keywords of JSON Schema that hold no schema. Pure.
#pragma once

#include "schema/common/findings.h"
#include "schema/json/keywords.h"

namespace kontiki::schema {

// Looks only at the writer's values of `types`.
void compare_scalars(const Json& reader, const Json& writer, JsonTypes types, Findings& findings);
// Reports that the reader's keyword is new, or differs from that of the schema `writer`.
void fail_keyword(const Json& keyword, const Json& writer, Findings& findings);

}  // namespace kontiki::schema
