// These functions print the report at the end of `kontiki restore`.
#pragma once

#include "backup/restoring/restore_plan.h"

#include <cstddef>
#include <string>
#include <vector>

namespace kontiki::backup {

struct RestoredParts {
  std::size_t groups = 0;
  std::size_t rules = 0;
  std::size_t quotas = 0;
  std::size_t schemas = 0;
  std::size_t schedules = 0;
  std::vector<std::string> users_without_password;
  std::vector<std::string> problems;
};

void print_restored(Io& io, const RestoreOptions& options, const RestorePlan& plan,
                    const RestoredParts& parts);

}  // namespace kontiki::backup
