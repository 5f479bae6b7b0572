// `kontiki topic`: create, list, describe and delete; the rest in topic_alter.h and reassignments.h.
#pragma once

#include "client/requests/admin.h"
#include "client/terminal/shared.h"

#include <string>
#include <vector>

namespace kontiki::client {

struct TopicOptions {
  std::string brokers;
  bool json = false;
  std::vector<std::string> names;
  bool names_only = false;
  bool with_sizes = false;  // in JSON
  TopicToCreate created = {};
};

int run_topic_create(Io& io, const TopicOptions& options);
int run_topic_list(Io& io, const TopicOptions& options);
int run_topic_describe(Io& io, const TopicOptions& options);
int run_topic_delete(Io& io, const TopicOptions& options);

}  // namespace kontiki::client
