#include "backup/restoring/restore_report.h"

#include "backup/files/shared.h"
#include "backup/restoring/bucket_topics.h"

#include <fmt/format.h>

namespace kontiki::backup {

void print_restored(Io& io, const RestoreOptions& options, const RestorePlan& plan,
                    const RestoredParts& parts) {
  const Manifest& manifest = plan.manifest;
  const std::vector<std::string>& users = parts.users_without_password;
  const std::size_t messages = manifest.messages() + (plan.bucket != nullptr ? plan.bucket->messages() : 0);
  // Nothing tells how many messages of the objects an earlier run has written.
  const bool is_counted = plan.bucket == nullptr || !plan.bucket->continues();
  if (options.json) {
    json::object fields{{"topics", manifest.topics.size()},
                        {"messages", is_counted ? json::value(messages) : json::value()},
                        {"groups", parts.groups},
                        {"rules", parts.rules},
                        {"quotas", parts.quotas},
                        {"schemas", parts.schemas},
                        {"schedules", parts.schedules},
                        {"users_without_password", json::array(users.begin(), users.end())},
                        {"lacks", lacks_json(manifest.lacks)},
                        {"problems", json::array(parts.problems.begin(), parts.problems.end())}};
    if (plan.bucket != nullptr) plan.bucket->add_objects_json(fields);
    return print_json(io.out, fields);
  }
  fmt::print(io.out, "restored {}, {}, {} and {}\n", count_of(manifest.topics.size(), "topic"),
             is_counted ? count_of(messages, "message") : "their remaining messages",
             count_of(parts.groups, "group"), count_of(parts.rules, "rule"));
  if (plan.bucket != nullptr)
    fmt::print(io.out, "{} has {} for these topics, and stays as it is\n", options.bucket,
               plan.bucket->objects_text());
  if (parts.schemas > 0)
    fmt::print(io.out, "restored {}\nrestart the producers, which may remember the ids of lost schemas\n",
               count_of(parts.schemas, "schema"));
  if (parts.quotas > 0) fmt::print(io.out, "restored {}\n", count_of(parts.quotas, "quota"));
  if (parts.schedules > 0) fmt::print(io.out, "restored {}\n", count_of(parts.schedules, "schedule"));
  if (!users.empty())
    fmt::print(io.out, "these users need a password; set it with `kontiki user add USER`:\n");
  for (const std::string& user : users) fmt::print(io.out, "  {}\n", printable(user));
}

}  // namespace kontiki::backup
