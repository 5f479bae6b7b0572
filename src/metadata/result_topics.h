// The topic results.QUEUE, which has the results of a queue's jobs. Pure functions; an error is a sentence for the user.
#pragma once

#include "metadata/settings/queue_rules.h"
#include "metadata/types.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::metadata {

class Cluster;

std::string results_topic(std::string_view queue);
std::string_view queue_of_results(std::string_view topic);  // by the name alone; empty: none

// How long the queue keeps a result. 0: it keeps none, or is not a queue.
std::int64_t results_ms_of(const Configs& queue);
bool has_auto_results(const Configs& queue);  // see kAutoResults
bool takes_results(const Configs& topic);
// Null if the topic is missing, or is a user's own.
const Topic* find_results_topic(const Cluster& cluster, std::string_view queue);
// Null unless a queue keeps its results under that name.
const Topic* queue_with_results_in(const Cluster& cluster, std::string_view topic);
// Whether a queue with kAutoResults has that topic, or will create it.
bool is_for_auto_results(const Cluster& cluster, std::string_view topic);

// Adds the settings of such a topic, where `configs` lacks them.
void complete_results_topic(std::int64_t results_ms, Configs& configs);
// Nothing if a topic with these settings can keep results.
std::optional<std::string> check_results_topic(std::string_view topic, const Configs& configs);

}  // namespace kontiki::metadata
