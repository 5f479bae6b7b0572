#include "commands/sending/missing_topic.h"

#include "cli/notice.h"
#include "kafka_client/jobs/misspelled_queue.h"

#include <fmt/format.h>

namespace kontiki::commands {

Outcome<bool> check_missing_topic(Session& session, const std::string& name) {
  auto step = [&] { return session.client().topic(name); };
  const auto found = session.wait(session.client().insist(step, kReachUs));
  if (!found && found.error().passes())
    return unexpected(session.without_metadata(found.error(), fmt::format("use topic '{}'", name)));
  // The sender reports the other failures in its own words.
  if (found || found.error().code != coro::Code::kNoTopic) return false;
  const auto spelled = session.run(kafka_client::refuse_misspelled_queue(session.client(), name));
  if (!spelled) return unexpected(spelled.error());
  return true;
}

void announce_new_topic(std::FILE* err, const std::string& name) {
  cli::print_notice(err, "kontiki: created the ordinary topic '{}', which did not exist\n", name);
}

}  // namespace kontiki::commands
