// Cluster values: for the settings by which a broker deletes data, all brokers use one value, whatever their own flags say.
// Each broker notes the values that it was given in the metadata. Of those, the one that deletes least counts. The metadata
// also remembers the result, for a time when no broker is given a value. Pure functions. See docs/design/storage.md.
//
// `process` has the values of this broker's flags, environment and file.
#pragma once

#include "broker/shard/options.h"
#include "metadata/cluster.h"
#include "metadata/command.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::broker {

// By the setting's name. A setting is missing if no broker has ever been given a value that matters.
using ClusterValues = std::map<std::string_view, std::int64_t>;
ClusterValues cluster_values(const metadata::Cluster& cluster, const BrokerOptions& process);

// Changes `options`, which already has the settings that the cluster stores. A stored setting stays, and wins over a flag
// that would delete more. Returns the names of the settings in which the other brokers have overruled this one.
std::vector<std::string_view> apply_cluster_values(const metadata::Cluster& cluster,
                                                   const ClusterValues& values, BrokerOptions& options);

// The next change that this broker has to make to the notes, if there is one.
std::optional<metadata::SetBrokerConfigs> next_notes(const metadata::Cluster& cluster,
                                                     const BrokerOptions& process);

}  // namespace kontiki::broker
