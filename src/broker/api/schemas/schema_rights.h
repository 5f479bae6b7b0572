// SchemaRights: the subjects, versions and schemas that a user may see. It lives on the stack of one call.
#pragma once

#include "broker/api/permissions.h"
#include "metadata/schemas/registry.h"

#include <cstdint>
#include <set>
#include <string_view>

namespace kontiki::broker {

class SchemaRights {
 public:
  SchemaRights(const CallerRef& caller, const metadata::Registry& registry)
      : caller_(caller.get()), registry_(registry) {}

  bool sees_subject(std::string_view subject) const;
  // These two are also seen through any schema that refers to them.
  bool sees_version(const metadata::Registry::Place& place);
  bool sees_schema(std::int32_t id);

  // The error message for a subject that the user does not see. An empty name: the subjects of an id, which stay hidden.
  std::string denial(std::string_view subject) const;

 private:
  const Caller* const caller_;
  const metadata::Registry& registry_;
  std::set<std::int32_t> hidden_;  // ids that were searched in vain
};

}  // namespace kontiki::broker
