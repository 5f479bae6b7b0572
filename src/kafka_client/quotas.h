// Reads and changes the quotas of a cluster. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/client.h"
#include "metadata/security/quotas.h"
#include "records/json_fields.h"

#include <cstddef>

namespace kontiki::kafka_client {

struct ListedQuotas {
  metadata::Quotas quotas = {};
  std::size_t others = 0;  // values of kinds that only Kafka has
};
Task<ListedQuotas> list_quotas(Client& client);
// The value metadata::SetQuotas::kRemove removes a quota.
Task<> change_quotas(Client& client, const metadata::Quotas& changes);

// The form of `kontiki quota list --json` and of a backup. A default has the name "", and a missing part is null.
boost::json::array quotas_json(const metadata::Quotas& quotas);
metadata::Quotas quotas_in(const boost::json::array& all, std::string& error);

}  // namespace kontiki::kafka_client
