#include "commands/messages/consume_share.h"

#include "cli/notice.h"
#include "commands/common/common_flags.h"
#include "commands/workers/job_worker.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <sys/stat.h>

namespace kontiki::commands {
namespace {

// The kernel takes the bytes, whether the other end ever reads them or not.
bool is_pipe_or_socket(std::FILE* file) {
  struct stat status{};
  return ::fstat(fileno(file), &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

coro::Task<bool> has_read_topic(kafka_client::Client& client, const kafka_client::QueueName& queue) {
  const auto positions = co_await kafka_client::offsets_of_group(client, queue.group, true);
  co_return std::ranges::any_of(
      positions, [&](const auto& one) { return one.first.topic == queue.topic && one.second.offset >= 0; });
}

coro::Task<kafka_client::GroupOffsets> offsets_at_start(kafka_client::Client& client, const std::string& name,
                                                        std::int64_t moment) {
  const kafka_client::TopicRef topic = co_await client.topic(name);
  const auto partitions = kafka_client::partitions_of(*topic);
  const kafka_client::Offsets starts = co_await kafka_client::offsets_at(client, partitions, moment);
  kafka_client::GroupOffsets offsets;
  for (const auto& one : starts) offsets[one.first].offset = one.second;
  co_return offsets;
}

// The brokers begin the group of a user who may not change its settings at the oldest record.
coro::Task<> move_new_group_to_end(kafka_client::Client& client, const kafka_client::QueueName& queue) {
  const kafka_client::GroupOffsets ends = co_await offsets_at_start(client, queue.topic, kafka_client::kEnd);
  const coro::Task<> setting = kafka_client::set_share_offsets(client, queue.group, ends);
  const auto set = co_await attempt(setting);
  // A member that has joined meanwhile has chosen the start.
  if (!set && set.error().error != kafka::ErrorCode::kNonEmptyGroup) co_await unexpected(set.error());
}

// A group's setting names its start in all topics. So --from for a further topic of the group sets offsets.
coro::Task<> start_further_topic(kafka_client::Client& client, const kafka_client::QueueName& queue,
                                 const std::string& start) {
  const bool has_read = co_await has_read_topic(client, queue);
  if (has_read) co_return;
  const std::string stored = co_await kafka_client::start_of_group(client, queue.group);
  if (stored == start) co_return;
  const std::int64_t moment = start == "latest" ? kafka_client::kEnd : kafka_client::kBeginning;
  const kafka_client::GroupOffsets offsets = co_await offsets_at_start(client, queue.topic, moment);
  const coro::Task<> setting = kafka_client::set_share_offsets(client, queue.group, offsets);
  const auto set = co_await attempt(setting);
  if (set) co_return;
  const bool has_begun_meanwhile = co_await has_read_topic(client, queue);
  if (has_begun_meanwhile) co_return;
  co_await coro::refuse(
      set.error().code,
      fmt::format("Share group '{}' starts in a further topic at {}, and --from cannot move it. {}",
                  queue.group, stored, set.error().message));
}

coro::Task<> prepare_share_group(std::FILE* err, kafka_client::Client& client,
                                 const kafka_client::QueueName& queue, std::optional<std::string> start) {
  const auto describing = kafka_client::describe_group(client, queue.group);
  const auto existing = co_await attempt(describing);
  if (!existing && existing.error().code != coro::Code::kNoGroup) co_await unexpected(existing.error());
  if (existing && !existing->is_share())
    co_await coro::refuse(coro::Code::kConflict,
                          fmt::format("'{}' is a consumer group; use --group, or another name", queue.group));
  const auto rules = co_await kafka_client::rules_of_topic(client, queue.topic);
  if (rules) {
    if (start == "latest")
      cli::print_notice(err,
                        "kontiki: '{}' is a queue, so a new group starts at its first job, not at the end\n",
                        queue.topic);
    co_return;
  }
  // A take that was refused leaves a group that has read nothing.
  if (existing && (!existing->offsets.empty() || !existing->members.empty())) {
    if (start) co_await start_further_topic(client, queue, *start);
    co_return;
  }
  const kafka_client::NewGroup made = co_await kafka_client::set_up_group(client, queue, start);
  const bool is_kontiki = co_await client.is_kontiki();
  if (made.start_refusal && (start || !is_kontiki)) co_await unexpected(*made.start_refusal);
  if (!made.is_complete) {
    co_await kafka_client::prepare_group(client, queue);
    if (start == "latest") co_await move_new_group_to_end(client, queue);
    cli::print_notice(err, "kontiki: share group '{}' is new\n", queue.group);
    co_return;
  }
  cli::print_notice(err, "kontiki: share group '{}' is new and starts at: {}\n", queue.group, made.start);
  if (!made.dead_letter_topic.empty())
    cli::print_notice(err, "kontiki: its dead letters go to '{}'\n", made.dead_letter_topic);
}

Outcome<void> consume_shared(Io& io, Session& session, const ConsumeOptions& options) {
  if (auto offered = require_share_groups(session); !offered) return offered;
  if (const auto topic = session.topic(options.topic); !topic) return unexpected(topic.error());
  const kafka_client::QueueName queue{options.topic, options.share_group};
  std::optional<std::string> start;
  if (options.is_from_given) start = options.from.kind == StartAt::Kind::kEnd ? "latest" : "earliest";
  if (auto prepared = session.run(prepare_share_group(io.err, session.client(), queue, start)); !prepared)
    return prepared;
  WorkOptions work = options.work;
  work.count = options.count;
  work.exit_at_end = options.exit_at_end;
  work.format = options.format;
  work.json = options.json;
  return work_on_queues(io, session, {{queue}}, work);
}

}  // namespace

int run_consume_shared(Io& io, const ConsumeOptions& options) {
  if (options.from.kind != StartAt::Kind::kBeginning && options.from.kind != StartAt::Kind::kEnd)
    return fail(
        io,
        {ExitCode::kUsage,
         "with --share, --from must be beginning or end; use `kontiki group reset-offsets` for other positions"});
  if (options.work.exec.empty() && !options.allows_pipe && is_pipe_or_socket(io.out))
    return fail(io,
                {ExitCode::kUsage,
                 "--share into a pipe would finish messages that nobody has read; use --exec COMMAND, which "
                 "finishes each one after its work, or add --at-most-once to accept that loss"});
  return run_in_session(
      io, [&](Session& session) { return consume_shared(io, session, options); }, options.brokers);
}

}  // namespace kontiki::commands
