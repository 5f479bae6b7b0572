#include "broker/api/queues/job_verdicts.h"

#include "broker/api/queues/job_request.h"
#include "broker/api/queues/takers.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using SentVerdict = kafka::SettleJobsRequest::Verdict;

constexpr std::size_t kCommandResultBytes = 1u << 20;  // further results go into another command

// Used on the shard of the request.
struct VerdictResults {
  std::vector<kafka::SettleJobsResponse::Result> results;
  std::size_t open_partitions = 0;
  VerdictsDone done;
};

// The verdicts of one partition. Its shard has them until the last one is ruled, and then the shard of the request.
struct PartitionVerdicts {
  struct Command {
    share::Verdicts verdicts = {};
    bool is_whole_take = false;            // the partition fills in the records
    std::vector<std::size_t> places = {};  // in the request
    std::size_t result_bytes = 0;
    ErrorCode error = ErrorCode::kNone;
    std::vector<share::Ruling> rulings = {};
  };
  LogId log_id;
  std::string group;
  std::size_t home = 0;
  std::shared_ptr<VerdictResults> all;
  std::vector<Command> commands;
  std::size_t open = 0;
};

bool names_whole_take(const SentVerdict& verdict) {
  return verdict.offset == kafka::SettleJobsRequest::kWholeTake &&
         verdict.kind == static_cast<std::int8_t>(share::VerdictKind::kGiveBack);
}

bool has_sound_time(const SentVerdict& verdict, std::uint32_t level) {
  using Request = kafka::SettleJobsRequest;
  static_assert(Request::kWaitMsMax == share::kWaitMsMax);
  if (verdict.kind == static_cast<std::int8_t>(share::VerdictKind::kExtend))
    return verdict.long_ms == 0 && is_job_time(verdict.ms);
  const std::int64_t ms_max =
      level >= metadata::kLevelOfLongWaits ? Request::kWaitMsMax : Request::kShortWaitMsMax;
  return verdict.time_ms() >= -1 && verdict.time_ms() <= ms_max;
}

bool has_sound_texts(const SentVerdict& verdict) {
  using Request = kafka::SettleJobsRequest;
  const auto kind = static_cast<share::VerdictKind>(verdict.kind);
  if (verdict.progress &&
      (kind != share::VerdictKind::kExtend || verdict.progress->size() > Request::kProgressBytesMax))
    return false;
  if (verdict.failed_steps.size() > kJobStepsMax) return false;
  for (const Request::FailedStep& step : verdict.failed_steps) {
    const auto named = static_cast<StepKind>(step.kind);
    if ((named != StepKind::kValue && !is_wait(named)) || step.name.size() > kStepNameBytesMax) return false;
  }
  if (!verdict.result && verdict.result_error.empty()) return true;
  if (kind != share::VerdictKind::kAccept) return false;
  if (!verdict.result) return verdict.result_error.size() <= Request::kReasonBytesMax;
  return verdict.result_error.empty() && verdict.result->size() <= Request::kResultBytesMax;
}

void copy_texts(const SentVerdict& verdict, share::Verdicts::Record& record) {
  if (verdict.progress) record.progress.emplace(verdict.progress->text());
  for (const auto& step : verdict.failed_steps)
    record.failed_steps.push_back(key_of_step(static_cast<StepKind>(step.kind), step.name));
  if (!verdict.result && verdict.result_error.empty()) return;
  record.result_kind = verdict.result ? share::ResultKind::kValue : share::ResultKind::kError;
  record.result = verdict.result ? verdict.result->text() : std::string_view(verdict.result_error);
}

ErrorCode check_verdict(const metadata::Cluster& cluster, const metadata::Topic& topic,
                        const SentVerdict& verdict) {
  if (verdict.partition_index < 0 || verdict.partition_index >= std::ssize(topic.partitions))
    return ErrorCode::kUnknownTopicOrPartition;
  const bool names_delivery =
      verdict.offset >= 0 && verdict.offset <= share::kOffsetMax.value && verdict.delivery_count > 0;
  const bool is_sound = verdict.kind >= static_cast<std::int8_t>(share::VerdictKind::kAccept) &&
                        verdict.kind <= static_cast<std::int8_t>(share::VerdictKind::kGiveBack) &&
                        (names_delivery || names_whole_take(verdict)) && is_taker(verdict.member_id) &&
                        has_sound_time(verdict, cluster.level()) &&
                        verdict.reason.size() <= kafka::SettleJobsRequest::kReasonBytesMax &&
                        verdict.output.size() <= kafka::SettleJobsRequest::kOutputBytesMax &&
                        verdict.long_output.size() <= kafka::SettleJobsRequest::kLongOutputBytesMax;
  return is_sound && has_sound_texts(verdict) ? check_taker(cluster, verdict.taker)
                                              : ErrorCode::kInvalidRequest;
}

auto command_key(const SentVerdict& verdict) {
  return std::tuple(verdict.partition_index, std::string_view(verdict.member_id), verdict.kind,
                    verdict.time_ms(), verdict.keeps_place, names_whole_take(verdict));
}

std::vector<share::Verdicts::Record> records_held_by(const share::Window* window, const std::string& member) {
  std::vector<share::Verdicts::Record> records;
  const share::Window::Held* held = window == nullptr ? nullptr : window->held_by(member);
  if (held == nullptr) return records;
  for (const Offset first : held->ranges) {
    const share::Window::Range& range = window->ranges().at(first);
    for (Offset offset = first; offset <= range.last; offset = offset + 1)
      records.push_back({offset, range.deliveries});
  }
  return records;
}

void report_rulings(PartitionVerdicts& ruled) {
  const std::shared_ptr<VerdictResults> all = std::move(ruled.all);
  for (const PartitionVerdicts::Command& command : ruled.commands)
    for (std::size_t i = 0; i < command.places.size(); ++i) {
      auto& result = all->results[command.places[i]];
      result.error_code = command.error;
      if (command.error == ErrorCode::kNone && !command.is_whole_take)
        result.ruling = static_cast<std::int8_t>(command.rulings[i]);
    }
  if (--all->open_partitions == 0) all->done(std::move(all->results));
}

void rule_in_partition(ShardContext& at, const std::shared_ptr<PartitionVerdicts>& own) {
  const std::size_t count = own->open = own->commands.size();
  for (std::size_t i = 0; i < count; ++i) {
    auto done = [&at, own, i](ErrorCode error, std::vector<share::Ruling> rulings) {
      own->commands[i].error = error;
      own->commands[i].rulings = std::move(rulings);
      if (--own->open == 0) at.post_to_shard(own->home, [own](ShardContext&) { report_rulings(*own); });
    };
    PartitionHost* host = at.host(own->log_id);
    ShareHost* share = host == nullptr ? nullptr : host->share();
    if (share == nullptr) {
      done(ErrorCode::kNotLeaderOrFollower, {});
      continue;
    }
    share::Verdicts verdicts = std::move(own->commands[i].verdicts);
    if (own->commands[i].is_whole_take)
      verdicts.records = records_held_by(share->window(own->group), verdicts.member);
    share->rule(own->group, std::move(verdicts), std::move(done));
  }
}

}  // namespace

std::map<std::int32_t, PartitionTask> plan_verdicts(ShardContext& shard, const metadata::Topic& topic,
                                                    const std::string& group,
                                                    std::vector<SentVerdict> verdicts, VerdictsDone done) {
  const auto all = std::make_shared<VerdictResults>();
  all->done = std::move(done);
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    all->results.push_back({check_verdict(shard.cluster(), topic, verdicts[i])});
    if (all->results.back().error_code == ErrorCode::kNone) places.push_back(i);
  }
  const auto is_before = [&](std::size_t one, std::size_t other) {
    const auto order = command_key(verdicts[one]) <=> command_key(verdicts[other]);
    return order != 0 ? order < 0
                      : std::pair(verdicts[one].offset, one) < std::pair(verdicts[other].offset, other);
  };
  if (!std::ranges::is_sorted(places, is_before)) std::ranges::sort(places, is_before);

  std::map<std::int32_t, PartitionTask> tasks;
  std::shared_ptr<PartitionVerdicts> own;
  const SentVerdict* last = nullptr;
  for (const std::size_t place : places) {
    SentVerdict& one = verdicts[place];
    if (last == nullptr || last->partition_index != one.partition_index) {
      own = std::make_shared<PartitionVerdicts>();
      own->log_id = topic.partitions[static_cast<std::size_t>(one.partition_index)].log_id;
      own->group = group;
      own->home = shard.number();
      own->all = all;
      tasks[one.partition_index] = [own](ShardContext& at) { rule_in_partition(at, own); };
    }
    if (last == nullptr || command_key(*last) != command_key(one) ||
        own->commands.back().result_bytes >= kCommandResultBytes)
      own->commands.push_back(
          {.verdicts = {.member = one.member_id,
                        .kind = static_cast<share::VerdictKind>(one.kind),
                        .ms = one.time_ms() < 0 ? std::nullopt : std::optional(one.time_ms()),
                        .keeps_place = one.keeps_place,
                        .taker = taker_of(one.member_id, one.taker)},
           .is_whole_take = names_whole_take(one)});
    PartitionVerdicts::Command& command = own->commands.back();
    command.places.push_back(place);
    if (!one.long_output.empty()) one.output = std::move(one.long_output);
    command.verdicts.records.push_back(
        {Offset(one.offset), one.delivery_count, std::move(one.reason), std::move(one.output)});
    command.verdicts.records.back().tries = one.tries;
    copy_texts(one, command.verdicts.records.back());
    command.result_bytes += command.verdicts.records.back().result.size();
    last = &one;
  }
  all->open_partitions = tasks.size();
  if (tasks.empty()) all->done(std::move(all->results));
  return tasks;
}

void start_verdicts(ShardContext& shard, const metadata::Topic& topic,
                    std::map<std::int32_t, PartitionTask> tasks) {
  for (auto& [partition, task] : tasks)
    shard.to_shard(shard.shard_of(topic.partitions[static_cast<std::size_t>(partition)].log_id),
                   std::move(task));
}

}  // namespace kontiki::broker
