// ImportChoice: the subjects of another registry that a cluster can take, and the reasons against the others. A value.
#pragma once

#include "kafka_client/schemas/resolver.h"

#include <map>
#include <string>

namespace kontiki::kafka_client {

struct ImportChoice {
  SchemaSet taken = {};  // its highest_id also covers the subjects that are left out
  std::map<std::string, std::string> left_out = {};  // by subject
};

// Also leaves out each subject that clashes with `own`, that does not parse if `parses`, or that refers to a subject that is
// left out. Afterwards `taken` has no subject of `left_out`. Arguments outlive the Task.
Task<> narrow_import(Client& client, const SchemaSet& own, bool parses, ImportChoice& choice);

}  // namespace kontiki::kafka_client
