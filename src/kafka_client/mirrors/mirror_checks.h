// `mirror check` and `mirror copy-access`, for the commands and the HTTP API alike. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/mirrors/inspection.h"
#include "kafka_client/mirrors/mirrors.h"

#include <string>

namespace kontiki::kafka_client {

// Changes nothing.
Task<Inspection> check_promotion(Client& client, const WantedPromotion& wanted, bool watches_writers);
Task<Inspection> copy_mirror_access(Client& client, const std::string& name, bool is_dry_run);

}  // namespace kontiki::kafka_client
