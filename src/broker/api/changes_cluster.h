// ChangesCluster: the last column of a request's row in kafka/api.h. Constant data.
#pragma once

#include "kafka/api.h"

#include <cstdint>

namespace kontiki::broker {

// Changes get a line in the audit log.
enum class ChangesCluster : std::uint8_t {
  kNo,       // also producing and consuming
  kAtTimes,  // its function in audit_changes.h decides
  kYes,
};

constexpr ChangesCluster changes_cluster(kafka::ApiKey key) {
  switch (key) {
#define KONTIKI_BROKER_CHANGES(number, name, advertised_min, advertised_max, codec_min, codec_max, flexible, \
                               changes)                                                                      \
  case kafka::ApiKey::k##name:                                                                               \
    return ChangesCluster::changes;
    KONTIKI_KAFKA_APIS(KONTIKI_BROKER_CHANGES)
#undef KONTIKI_BROKER_CHANGES
  }
  return ChangesCluster::kNo;
}

}  // namespace kontiki::broker
