// ChangeSchedule (API key 32029): creates, replaces, deletes, pauses or resumes a schedule. Any broker takes it.

#include "base/printable.h"
#include "base/utf8.h"
#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/api/queues/schedule_rights.h"
#include "broker/api/queues/shown_schedule.h"
#include "broker/intake/key_places.h"
#include "broker/queue/queues.h"
#include "broker/queue/schedules/scheduler.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "kafka/partitioner.h"
#include "metadata/first_use.h"
#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using ScheduleAction = metadata::ChangeSchedule::Action;

constexpr std::int64_t kScheduleChangeUs = 30'000'000;  // the request does not say
constexpr std::int64_t kScheduleEveryMsMin = 100;
constexpr std::int64_t kScheduleEveryMsMax = 365 * std::int64_t{86'400'000};
constexpr std::size_t kScheduledJobFrameBytes = 128;    // of its batch, record and header
constexpr std::size_t kScheduleDetailsFrameBytes = 48;  // of the headers for a key and a priority
constexpr std::size_t kScheduleTimesShown = 3;

// Each sentence begins with the name of the field.
std::optional<std::string> mistake_in_schedule(const kafka::Schedule& wanted) {
  if (!metadata::is_valid_topic_name(wanted.name))
    return "name: a schedule's name is 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'";
  if (!wanted.cron.empty() && wanted.every_ms != 0)
    return "every: a schedule has either cron or every, not both";
  if (wanted.cron.empty() && (wanted.every_ms < kScheduleEveryMsMin || wanted.every_ms > kScheduleEveryMsMax))
    return "every: the interval must be from 100ms to 365d";
  if (!wanted.value || !is_utf8(as_text(wanted.value->bytes())))
    return "value: the job's value must be text in UTF-8";
  if (wanted.value->size() > metadata::kScheduleValueBytesMax)
    return fmt::format("value: it has {} bytes, and may have {}", wanted.value->size(),
                       metadata::kScheduleValueBytesMax);
  if (wanted.key.size() > metadata::kScheduleKeyBytesMax)
    return fmt::format("key: it has {} bytes, and may have {}", wanted.key.size(),
                       metadata::kScheduleKeyBytesMax);
  if (!wanted.priority.empty() && !parse_priority(wanted.priority))
    return fmt::format("priority: it must be {}", kPriorityForms);
  if (wanted.created_ms < -1 || wanted.created_ms >= metadata::kScheduleTimeMsMax)
    return "created_ms: it must be a time in ms since 1970";
  return std::nullopt;
}

// The place that Kontiki's own writers give the key.
std::int32_t partition_of_schedule(const metadata::Cluster& cluster, const metadata::Topic& queue,
                                   const std::string& key) {
  if (const auto places = intake::KeyPlaces::of(cluster, queue)) return places->partition_of(as_bytes(key));
  const auto rule = kafka::partitioner_named(metadata::key_partitioner_of(queue.configs));
  return kafka::partition_of_key(rule.value_or(kafka::Partitioner::kMurmur2), as_bytes(key),
                                 queue.partitions.size());
}

// A schedule never changes its partition. So each rule that an ordered queue may still learn must choose that one.
AdminResult<void> check_order_of_schedule(const metadata::Cluster& cluster, const metadata::Topic& queue,
                                          const std::string& key, std::int32_t partition) {
  const auto places = intake::KeyPlaces::of(cluster, queue);
  if (!places) return {};
  if (!places->all_agree_on(as_bytes(key)))
    return refused(
        kafka::ErrorCode::kPolicyViolation,
        fmt::format("queue: the ordered queue has several partitions, and has not learned its producers' "
                    "partitioner yet ({1}). Choose it first: `kontiki topic alter {0} --set "
                    "queue.partitioners={2} --set key.partitioner={2}`. Java has murmur2, librdkafka crc32, "
                    "and Sarama fnv1a",
                    queue.name, fmt::join(places->partitioners(), " or "), places->partitioners().front()));
  if (places->partition_of(as_bytes(key)) == partition) return {};
  return refused(kafka::ErrorCode::kInvalidRequest,
                 fmt::format("partition: the queue is ordered, and this key belongs into partition {}. "
                             "A schedule keeps its partition, so delete it first",
                             places->partition_of(as_bytes(key))));
}

AdminResult<metadata::Schedule> new_schedule(const RequestContext& context, const kafka::Schedule& wanted,
                                             bool replaces) {
  using enum kafka::ErrorCode;
  ShardContext& shard = context.shard;
  const CallerRef& caller = context.caller;
  if (auto mistake = mistake_in_schedule(wanted)) return refused(kInvalidRequest, std::move(*mistake));
  const std::int64_t now_ms = shard.clock().wall_ms();
  metadata::Schedule schedule{.name = wanted.name,
                              .cron = wanted.cron,
                              .zone = wanted.zone.empty() ? std::string(calendar::kUtc) : wanted.zone,
                              .every_ms = wanted.every_ms,
                              .value = std::string(as_text(wanted.value->bytes())),
                              .created_ms = wanted.created_ms < 0 ? now_ms : wanted.created_ms,
                              .since_ms = now_ms,
                              .is_paused = wanted.paused,
                              .skips_unfinished = wanted.skips_unfinished,
                              .key = wanted.key,
                              .priority = priority_in_header(wanted.priority)};
  const bool keeps_details = shard.cluster().level() >= metadata::kLevelOfScheduleDetails;
  if (schedule.has_details() && !keeps_details)
    return refused(kInvalidRequest, std::string(kafka::kScheduleDetailsNeedLevel));
  PlannedTimes& times = shard.queues().scheduler().times();
  if (!times.timetable_of(schedule)) schedule.zone = calendar::Zone::spelling_of(schedule.zone);
  if (const auto timetable = times.timetable_of(schedule); !timetable)
    return refused(kInvalidRequest, timetable.error());

  const metadata::Cluster& cluster = shard.cluster();
  const metadata::Topic* queue = metadata::queue_named(cluster, wanted.queue);
  if (queue == nullptr)
    return refused(kUnknownTopicOrPartition,
                   fmt::format("queue: there is no queue '{}'; see `kontiki queue list`",
                               printable(short_text(wanted.queue, limits::kTopicNameBytesMax))));
  // A restore brings a schedule back as it ran, also under a limit that was lowered later. Its user could lift the limit.
  const bool is_restored = wanted.created_ms >= 0 &&
                           (caller == nullptr || caller->may(metadata::AclOperation::kAlterConfigs,
                                                             metadata::AclResource::kTopic, queue->name));
  if (keeps_details) schedule.creator = is_restored ? wanted.creator : user_of_schedules(context);
  const auto bytes_max =
      static_cast<std::size_t>(topic_settings(queue->configs, shard.options()).max_message_bytes);
  const std::size_t frame_bytes =
      kScheduledJobFrameBytes +
      (wanted.key.empty() && wanted.priority.empty() ? 0 : kScheduleDetailsFrameBytes);
  if (!is_restored &&
      schedule.name.size() + schedule.key.size() + schedule.value.size() + frame_bytes > bytes_max)
    return refused(kInvalidRequest,
                   fmt::format("value: the job would exceed the queue's max.message.bytes of {}", bytes_max));
  if (const metadata::Schedule* known = replaces ? cluster.schedules().find(wanted.name) : nullptr) {
    if (queue_of_schedule(cluster, *known) != queue->name)
      return refused(kDuplicateResource,
                     "a schedule of another queue has this name; delete it first, or choose another name");
    schedule.partition = known->partition;
    if (schedule.key_of_jobs() == known->key_of_jobs()) return schedule;
    const auto ordered = check_order_of_schedule(cluster, *queue, schedule.key_of_jobs(),
                                                 cluster.partition(known->partition)->partition);
    if (!ordered) return unexpected(ordered.error());
    return schedule;
  }
  const std::int32_t number = wanted.partition == -1
                                  ? partition_of_schedule(cluster, *queue, schedule.key_of_jobs())
                                  : wanted.partition;
  const metadata::PartitionInfo* partition = cluster.partition(queue->name, number);
  if (partition == nullptr)
    return refused(kInvalidRequest,
                   fmt::format("partition: the queue has no partition {}", wanted.partition));
  if (const auto ordered = check_order_of_schedule(cluster, *queue, schedule.key_of_jobs(), number);
      !ordered && !is_restored)
    return unexpected(ordered.error());
  schedule.partition = partition->log_id;
  return schedule;
}

AdminResult<metadata::ChangeSchedule> schedule_command(const RequestContext& context,
                                                       const kafka::ChangeScheduleRequest& request) {
  using Request = kafka::ChangeScheduleRequest;
  ShardContext& shard = context.shard;
  if (const bool replaces = request.action == Request::kReplace;
      replaces || request.action == Request::kCreate) {
    auto schedule = new_schedule(context, request.schedule, replaces);
    if (!schedule) return unexpected(schedule.error());
    return metadata::ChangeSchedule{replaces ? ScheduleAction::kReplace : ScheduleAction::kCreate,
                                    std::move(*schedule)};
  }
  const auto action = request.action == Request::kDelete   ? std::optional(ScheduleAction::kDelete)
                      : request.action == Request::kPause  ? std::optional(ScheduleAction::kPause)
                      : request.action == Request::kResume ? std::optional(ScheduleAction::kResume)
                                                           : std::nullopt;
  if (!action)
    return refused(kafka::ErrorCode::kInvalidRequest,
                   "action: it must be create, replace, delete, pause or resume");
  const metadata::Schedule* known = shard.cluster().schedules().find(request.schedule.name);
  if (known == nullptr) return unexpected(explain(metadata::Error::kUnknownSchedule));
  // The id ties the change to the schedule for whose queue the user's right was checked.
  return metadata::ChangeSchedule{
      *action, {.name = known->name, .id = known->id, .since_ms = shard.clock().wall_ms()}};
}

// Only its mirror changes the schedules of a copy, and only until the promotion.
AdminResult<void> check_copy_of_schedule(const metadata::Cluster& cluster,
                                         const metadata::ChangeSchedule& command, const Uuid& copy_id) {
  const metadata::Schedule* known = cluster.schedules().find(command.schedule.name);
  for (const metadata::Schedule* schedule :
       {&command.schedule, command.action == ScheduleAction::kCreate ? nullptr : known}) {
    const auto place = schedule == nullptr ? std::nullopt : cluster.partition(schedule->partition);
    if (!place) continue;
    const metadata::Topic& queue = *place->topic;
    if (queue.is_copy() && queue.id != copy_id)
      return refused(kafka::ErrorCode::kPolicyViolation, metadata::copy_refusal(queue.name));
    if (!queue.is_copy() && !copy_id.is_zero())
      return refused(kafka::ErrorCode::kPolicyViolation, "the queue is no copy any more");
  }
  return {};
}

// Returns the change that turns the queue's priorities on, if the schedule needs that. A restore or a mirror
// brings the queue's settings by itself.
AdminResult<std::optional<metadata::SetTopicConfigs>> priorities_for(const metadata::Cluster& cluster,
                                                                     const kafka::Schedule& wanted) {
  constexpr auto kFeature = metadata::QueueFeature::kPriorities;
  const metadata::Topic* queue = metadata::queue_named(cluster, wanted.queue);
  if (queue == nullptr || wanted.created_ms >= 0 || priority_in_header(wanted.priority) == Priority::kNormal)
    return std::nullopt;
  const metadata::QueueRules rules = *metadata::queue_rules(queue->configs);
  if (rules.has_priorities) return std::nullopt;
  if (const auto why = metadata::check_first_use(rules, queue->partitions.size(), kFeature))
    return refused(kafka::ErrorCode::kInvalidRequest, "priority: " + *why);
  metadata::SetTopicConfigs change{.id = queue->id, .set = {}, .remove = {}};
  metadata::add_first_use(*queue, kFeature, change);
  return change;
}

using ScheduleSubmitted = std::move_only_function<void(AdminError)>;

// The queue's settings change first, if they must.
void submit_schedule(ShardContext& shard, metadata::ChangeSchedule command, kafka::Schedule wanted,
                     ScheduleSubmitted done, AdminError of_settings = {}) {
  const bool defines =
      command.action == ScheduleAction::kCreate || command.action == ScheduleAction::kReplace;
  auto settings = priorities_for(shard.cluster(), defines ? wanted : kafka::Schedule());
  if (!settings) return done(settings.error());
  if (!*settings) {
    shard.submit(std::move(command), kScheduleChangeUs,
                 [then = std::move(done)](const SubmitResult& result) mutable { then(explain(result)); });
    return;
  }
  if (of_settings.code != kafka::ErrorCode::kNone) return done(std::move(of_settings));
  // The change fails if another one comes first. That may have set the priorities, too.
  auto again = [&shard, change = std::move(command), schedule = std::move(wanted),
                then = std::move(done)](const SubmitResult& result) mutable {
    submit_schedule(shard, std::move(change), std::move(schedule), std::move(then), explain(result));
  };
  shard.submit(std::move(**settings), kScheduleChangeUs, std::move(again));
}

}  // namespace

void handle(const RequestContext& context, kafka::ChangeScheduleRequest request,
            Respond<kafka::ChangeScheduleResponse> respond) {
  ShardContext& shard = context.shard;
  shard.clock().witness(std::min(request.now_ms, metadata::kScheduleTimeMsMax));
  auto answer = [&shard,
                 respond = std::move(respond)](const kafka::ChangeScheduleResponse& response) mutable {
    shard.count_error(response.error_code);
    respond(response);
  };
  auto command = schedule_command(context, request);
  if (!command) return answer({.error_code = command.error().code, .error_message = command.error().message});
  if (const auto allowed = check_copy_of_schedule(shard.cluster(), *command, request.copy_id); !allowed)
    return answer({.error_code = allowed.error().code, .error_message = allowed.error().message});
  const metadata::Schedule* known = shard.cluster().schedules().find(command->schedule.name);
  const bool is_deletion = command->action == ScheduleAction::kDelete;
  const metadata::Schedule& before = known == nullptr ? command->schedule : *known;
  kafka::ChangeScheduleResponse changed{
      .schedule = shown_schedule(shard, context.caller, before, 0).schedule,
      .changed = known == nullptr || is_deletion ||
                 (command->action == ScheduleAction::kReplace &&
                  metadata::replaced_schedule(*known, command->schedule) != *known) ||
                 command->action == (known->is_paused ? ScheduleAction::kResume : ScheduleAction::kPause)};
  // A mirror has the right to alter the cluster.
  if (command->action != ScheduleAction::kCreate && request.copy_id.is_zero()) {
    const std::string& queue = changed.schedule.queue;
    if (!may_change_schedule(context, queue, known, is_deletion))
      return answer(
          changed.changed
              ? kafka::ChangeScheduleResponse{.error_code = kafka::ErrorCode::kTopicAuthorizationFailed,
                                              .error_message = denial_of_schedule(context, queue)}
              : changed);
    command->spares_others =
        command->action == ScheduleAction::kReplace && !may_change_all_schedules(context, queue);
  }
  auto submitted = [&shard, caller = context.caller, is_deletion, response = std::move(changed),
                    answer = std::move(answer)](const AdminError& error) mutable {
    if (error.code != kafka::ErrorCode::kNone)
      return answer({.error_code = error.code, .error_message = error.message});
    // Another request may have deleted or replaced it meanwhile.
    const metadata::Schedule* now =
        is_deletion ? nullptr : shard.cluster().schedules().find(response.schedule.name);
    if (now != nullptr && queue_of_schedule(shard.cluster(), *now) == response.schedule.queue) {
      ShownSchedule shown = shown_schedule(shard, caller, *now, kScheduleTimesShown);
      response.schedule = std::move(shown.schedule);
      response.next_times_ms = std::move(shown.next_times_ms);
    }
    answer(response);
  };
  submit_schedule(shard, std::move(*command), std::move(request.schedule), std::move(submitted));
}

}  // namespace kontiki::broker
