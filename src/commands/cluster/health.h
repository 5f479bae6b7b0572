// The health of a cluster, and whether it can do without a broker. Pure functions of a Survey.
#pragma once

#include "commands/cluster/cluster_survey.h"
#include "commands/terminal/shared.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::commands {

std::size_t running_brokers(const Survey& survey);

struct Finding {
  ExitCode code = ExitCode::kOk;
  std::vector<std::string> problems;        // that decide the code
  std::vector<HealthFinding> details = {};  // of judge_health(): those, and warnings and notes
};
// kOk, kDegraded or kUnavailable.
Finding judge_health(const Survey& survey);
// kOk if the metadata and every partition of `broker` keep an in-sync majority without it. kDegraded if waiting may help,
// kRefused if there are too few replicas or the broker could not connect again, kNotFound for an unknown broker.
Finding judge_drain(const Survey& survey, std::int32_t broker);
// kOk if `broker` runs, and its replicas are in sync with their leaders. Else kDegraded.
Finding judge_return(const Survey& survey, std::int32_t broker);

}  // namespace kontiki::commands
