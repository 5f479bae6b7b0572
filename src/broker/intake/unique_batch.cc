#include "broker/intake/unique_batch.h"

#include "kafka/job_headers.h"
#include "metadata/levels.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>

namespace kontiki::broker::intake {
namespace {

using kafka::ErrorCode;
using partition::IdHash;
using partition::UniqueIds;
using OffsetsById = std::unordered_map<IdHash, Offset, IdHash::Bucket>;

struct RecordIds {
  std::optional<IdHash> id = {};
  std::optional<IdHash> token = {};
  bool has_old_route = false;  // a repeat of the job may go to another partition
  // Few jobs have one, and it is large.
  std::unique_ptr<CallHeader> call = {};
};

constexpr std::size_t kIdsForgottenAtOnce = 32'768;

// False if the header is too short.
bool read_routed_token(const RecordHeader& header, const UniqueRule& rule, RecordIds& ids) {
  ByteReader in(header.value.value_or(Bytes()));
  ids.has_old_route = in.fixed<std::uint32_t>() < rule.routing;
  if (!in.ok() || in.at_end()) return false;
  ids.token = hash_of_id(in.raw(in.left()));
  return true;
}

Result<std::vector<RecordIds>, Refusal> ids_in(const OpenBatch& batch, const UniqueRule& rule,
                                               bool has_children) {
  std::vector<RecordIds> all;
  BadRecords bad;
  const auto hash_in = [&bad](const OpenBatch::Record& record, std::string_view name) {
    const auto header = kafka::last_header(record, name);
    const Bytes id = header ? header->value.value_or(Bytes()) : Bytes();
    if (header && id.empty())
      bad.add(record.offset_delta, ErrorCode::kInvalidRecord,
              fmt::format("the header {} is empty: give the job an id, or leave the header out", name));
    return id.empty() ? std::nullopt : std::optional(hash_of_id(id));
  };
  batch.for_each([&](const OpenBatch::Record& record) {
    RecordIds& ids = all.emplace_back();
    if (const auto call = has_children ? kafka::last_header(record, kCallHeader) : std::nullopt) {
      if (auto header = decode_call_header(call->value.value_or(Bytes())))
        ids.call = std::make_unique<CallHeader>(std::move(*header));
      return;
    }
    if (rule.takes_ids()) ids.id = hash_in(record, kafka::kUniqueIdHeader);
    const auto routed = kafka::last_header(record, kafka::kRoutedTokenHeader);
    if (!routed) ids.token = hash_in(record, kafka::kAddTokenHeader);
    if (routed && !read_routed_token(*routed, rule, ids))
      bad.add(record.offset_delta, ErrorCode::kInvalidRecord,
              fmt::format("the header {} has no token: leave it out", routed->name));
  });
  if (auto refusal = std::move(bad).refusal()) return unexpected(std::move(*refusal));
  return all;
}

std::optional<UniqueIds::Known> known_job(const partition::Uniqueness& known, const IdHash& id) {
  if (const auto pending = known.pending.find(id)) return pending;
  const auto unfinished = known.until.find(id);
  return unfinished ? unfinished : known.applied.find(id);
}

std::optional<UniqueIds::Known> known_token(const partition::Uniqueness& known, const IdHash& token) {
  const auto pending = known.pending_tokens.find(token);
  return pending ? pending : known.tokens.find(token);
}

bool is_lost_job(Offset job, const UniqueRule& rule) {
  return std::ranges::any_of(
      rule.lost, [&](const storage::LostEntries& lost) { return lost.from <= job && job < lost.to; });
}

// The job that has this id now.
std::optional<UniqueIds::Known> owner_of_id(const partition::Uniqueness& known, const IdHash& id,
                                            const UniqueRule& rule) {
  const auto pending = known.pending.find(id);
  if (pending && partition::is_until(rule.of_ids)) return pending;
  const auto unfinished = known.until.find(id);
  if (unfinished && unfinished->offset >= rule.log_start && !is_lost_job(unfinished->offset, rule))
    return unfinished;
  const auto timed = pending ? pending : known.applied.find(id);
  if (!timed || is_lost_job(timed->offset, rule)) return std::nullopt;
  return UniqueIds::has_expired(timed->at_ms, rule.now_ms, rule.window_ms) ? std::nullopt : timed;
}

std::optional<UniqueIds::Known> owner_of_token(const partition::Uniqueness& known, const IdHash& token,
                                               const UniqueRule& rule) {
  const auto job = known_token(known, token);
  if (!job || is_lost_job(job->offset, rule)) return std::nullopt;
  return UniqueIds::has_expired(job->at_ms, rule.now_ms, partition::kAddTokenMs) ? std::nullopt : job;
}

std::optional<UniqueIds::Known> earlier_in_batch(const OffsetsById& in_batch, const IdHash& id) {
  const auto found = in_batch.find(id);
  if (found == in_batch.end()) return std::nullopt;
  return UniqueIds::Known{found->second, 0, kNoProducer};
}

// The announcement of one batch's new children.
class NewChildren {
 public:
  // Returns the child's offset if it is a repeat, and otherwise notes it at `next`.
  std::optional<UniqueIds::Known> find_or_add(const partition::Partition& partition, const CallHeader& child,
                                              Offset next) {
    if (const auto known = partition.offset_of_child(child.call, child.number))
      return UniqueIds::Known{*known, 0, kNoProducer};
    const auto [earlier, is_new] = offsets_.try_emplace({child.call, child.number}, next);
    if (!is_new) return UniqueIds::Known{earlier->second, 0, kNoProducer};
    if (command_.calls.empty() || command_.calls.back().call != child.call)
      command_.calls.push_back({child.call, child.origin});
    command_.calls.back().rows.push_back({child.number, next, child.resumes});
    return std::nullopt;
  }
  partition::AnnounceChildren take() && { return std::move(command_); }

 private:
  partition::AnnounceChildren command_;
  std::map<partition::Children::Tie, Offset> offsets_;
};

void forget_tokens_and_gone_jobs(const partition::Uniqueness& known, const UniqueRule& rule,
                                 partition::UniqueJobs& jobs) {
  jobs.more.forget_tokens_below =
      known.tokens.expired(rule.now_ms, partition::kAddTokenMs, kIdsForgottenAtOnce).below;
  if (known.until.has_job_below(rule.log_start)) jobs.more.free_below = rule.log_start;
}

// An id that counts for a time outlasts its job, such as the dead one that a redrive brings back.
std::optional<UniqueIds::Known> unfinished_owner(const partition::Partition& partition, const IdHash& id,
                                                 const UniqueRule& rule, std::string_view queue) {
  const auto owner = owner_of_id(partition.uniqueness(), id, rule);
  if (!owner || owner->offset < rule.log_start) return std::nullopt;
  const share::Window* window = partition.share_groups().find(queue);
  if (window == nullptr) return owner;
  const share::State state = window->part_from(owner->offset).state;
  return state == share::State::kFinished || state == share::State::kArchiving ? std::nullopt : owner;
}

bool is_redriven_job(const OpenBatch::Record& record, std::string_view queue) {
  return kafka::last_header(record, kafka::kRedrivesHeader) && kafka::is_for_group(record, queue) &&
         !kafka::is_letter_of_other_topic(record, queue);
}

// Gives the command the ids that may be forgotten. The refusal, if the new ones do not fit even then.
std::optional<Refusal> make_room(const partition::Uniqueness& known, const UniqueRule& rule,
                                 partition::UniqueJobs& jobs) {
  forget_tokens_and_gone_jobs(known, rule, jobs);
  if (std::max(jobs.ids.size(), jobs.more.tokens.size()) > partition::kUniqueIdsMax)
    return Refusal{ErrorCode::kMessageTooLarge,
                   "the batch has more ids than a queue remembers: send smaller ones"};
  if (!jobs.ids.empty() && rule.room.is_full()) return rule.room.refusal("unique ids");
  if (!jobs.more.tokens.empty() && !rule.room.takes_tokens) return rule.room.refusal("tokens");
  if (!rule.takes_ids()) return std::nullopt;
  const auto expired =
      known.applied.expired(rule.now_ms, rule.window_ms, std::max(kIdsForgottenAtOnce, jobs.ids.size()));
  jobs.forget_below = expired.below;
  const std::size_t count =
      known.applied.size() - expired.count + known.until.size() + known.pending.size() + jobs.ids.size();
  if (jobs.ids.empty() || count <= partition::kUniqueIdsMax) return std::nullopt;
  return Refusal{ErrorCode::kNotEnoughReplicas,
                 fmt::format("a queue remembers at most {} ids: try later, or {}", partition::kUniqueIdsMax,
                             rule.window_ms > 0 ? "lower queue.unique.ms" : "start more workers")};
}

}  // namespace

IdHash hash_of_id(Bytes id) {
  const std::string digest = sasl::hash(ScramMechanism::kSha256, as_text(id));
  IdHash hash;
  std::memcpy(&hash.first, digest.data(), sizeof(hash.first));
  std::memcpy(&hash.second, digest.data() + sizeof(hash.first), sizeof(hash.second));
  return hash;
}

bool knows_token(const partition::Partition& partition, const IdHash& token, const UniqueRule& rule) {
  return owner_of_token(partition.uniqueness(), token, rule).has_value();
}

std::optional<IdHash> unique_id_of(const RecordBatchView::Record& job) {
  const auto header = kafka::last_header(job, kafka::kUniqueIdHeader);
  const Bytes id = header ? header->value.value_or(Bytes()) : Bytes();
  return id.empty() ? std::nullopt : std::optional(hash_of_id(id));
}

bool redrive_takes_ids(const metadata::QueueRules& rules, std::string_view queue, std::uint32_t level) {
  const bool is_fifo = rules.unique_ms > 0 && rules.is_ordered && queue.ends_with(".fifo");
  return rules.drops_repeats() && !is_fifo && level >= metadata::kLevelOfRedrivenIds;
}

bool is_id_taken(const partition::Partition& partition, const IdHash& id, const UniqueRule& rule,
                 std::string_view queue) {
  return unfinished_owner(partition, id, rule, queue).has_value();
}

UniqueBatch find_redriven_repeats(const partition::Partition& partition, const OpenBatch& batch,
                                  const UniqueRule& rule, std::string_view queue) {
  UniqueBatch unique;
  unique.jobs.at_ms = rule.now_ms;
  std::int32_t stored = 0;
  OffsetsById new_ids;
  batch.for_each([&](const OpenBatch::Record& record) {
    const auto id = is_redriven_job(record, queue) ? unique_id_of(record) : std::nullopt;
    auto known = id ? earlier_in_batch(new_ids, *id) : std::nullopt;
    if (id && !known) known = unfinished_owner(partition, *id, rule, queue);
    // A job of an open transaction may never run.
    const bool is_repeat = known && known->transaction == kNoProducer;
    const Offset offset = is_repeat ? known->offset : partition.log_end_offset() + std::int64_t{stored};
    unique.records.push_back({offset.value, is_repeat});
    if (is_repeat) return;
    if (id) new_ids.emplace(*id, offset);
    if (id) unique.jobs.ids.push_back({*id, stored});
    ++stored;
  });
  if (stored == batch.header().record_count()) unique.records.clear();
  // Without room for their ids, the jobs come back all the same.
  if (make_room(partition.uniqueness(), rule, unique.jobs)) unique.jobs.ids.clear();
  if (!unique.jobs.ids.empty()) unique.jobs.more.rule = rule.of_ids;
  unique.jobs.has_batch = stored > 0;
  return unique;
}

Result<UniqueBatch, Refusal> find_repeats(const partition::Partition& partition, const OpenBatch& batch,
                                          const UniqueRule& rule, bool has_children) {
  const RecordBatchView& view = batch.header();
  const auto ids = ids_in(batch, rule, has_children);
  if (!ids) return unexpected(ids.error());
  UniqueBatch unique;
  unique.jobs.at_ms = rule.now_ms;
  const Offset base = partition.log_end_offset();
  std::int32_t stored = 0;
  OffsetsById new_ids, new_tokens;
  NewChildren children;
  for (const auto& [id, token, has_old_route, call] : *ids) {
    // The token comes first, because the id of its job may be free again.
    auto known = token ? owner_of_token(partition.uniqueness(), *token, rule) : std::nullopt;
    if (!known && token) known = earlier_in_batch(new_tokens, *token);
    if (call) known = children.find_or_add(partition, *call, base + std::int64_t{stored});
    const bool has_known_token = known.has_value();
    if (!known && id) known = owner_of_id(partition.uniqueness(), *id, rule);
    if (!known && id) known = earlier_in_batch(new_ids, *id);
    // If that transaction is aborted, this job is no repeat.
    if (known && known->transaction != kNoProducer && known->transaction != view.producer_id())
      return unexpected(
          Refusal{ErrorCode::kNotEnoughReplicas,
                  "an open transaction has a job with the same id: try again when it has ended"});
    const Offset offset = known ? known->offset : base + std::int64_t{stored};
    unique.records.push_back({offset.value, known && !has_known_token});
    if (has_known_token) ++unique.known_tokens;
    if (known) continue;
    if (has_old_route)
      return unexpected(
          Refusal{ErrorCode::kInvalidPartitions,
                  "the queue has got more partitions or another partitioner: send the request again"});
    if (id) {
      new_ids.emplace(*id, offset);
      unique.jobs.ids.push_back({*id, stored});
      unique.jobs.more.rule = rule.of_ids;
    }
    if (token) {
      new_tokens.emplace(*token, offset);
      unique.jobs.more.tokens.push_back({*token, stored});
    }
    ++stored;
  }
  unique.children = std::move(children).take();
  if (new_ids.empty() && new_tokens.empty() && stored == view.record_count())
    return UniqueBatch{.children = std::move(unique.children)};
  if (auto refusal = make_room(partition.uniqueness(), rule, unique.jobs))
    return unexpected(std::move(*refusal));
  unique.jobs.has_batch = stored > 0;
  if (stored == view.record_count())
    return UniqueBatch{std::move(unique.jobs), {}, 0, std::move(unique.children)};
  if (view.producer_id() <= kNoProducer) return unique;
  unique.jobs.producer = view.producer_id();
  unique.jobs.epoch = view.producer_epoch();
  unique.jobs.first_sequence = view.base_sequence();
  unique.jobs.last_sequence = partition::sequence_after(view.base_sequence(), view.last_offset_delta());
  return unique;
}

ProducedRecords records_of_retry(const partition::Partition& partition, const OpenBatch& batch,
                                 const partition::Admission& stored, const UniqueRule& rule) {
  const auto ids = ids_in(batch, rule, true);
  if (!ids) return {{}};  // it is not the batch that was sent before
  ProducedRecords records;
  Offset next = stored.base_offset;
  for (const auto& [id, token, has_old_route, call] : *ids) {
    auto first = call ? partition.offset_of_child(call->call, call->number) : std::nullopt;
    if (const auto job = token ? known_token(partition.uniqueness(), *token) : std::nullopt)
      first = job->offset;
    if (first) {
      records.push_back({first->value, false});
      if (*first == next && next <= stored.last_offset) ++next;
      continue;
    }
    const auto known = id ? known_job(partition.uniqueness(), *id) : std::nullopt;
    if ((id || token) && !known) break;
    const bool is_repeat = known && (known->offset != next || next > stored.last_offset);
    records.push_back({is_repeat ? known->offset.value : next.value, is_repeat});
    if (!is_repeat) ++next;
  }
  if (records.size() == ids->size() && next == stored.last_offset + 1) return records;
  // Some ids are forgotten.
  records.assign(ids->size(), {-1, stored.last_offset < stored.base_offset});
  return records;
}

partition::UniqueJobs forgetting(const partition::Partition& partition, const UniqueRule& rule) {
  partition::UniqueJobs jobs;
  jobs.forget_below =
      partition.uniqueness().applied.expired(rule.now_ms, rule.window_ms, kIdsForgottenAtOnce).below;
  forget_tokens_and_gone_jobs(partition.uniqueness(), rule, jobs);
  return jobs;
}

bool needs_more_forgetting(const partition::Partition& partition, const UniqueRule& rule) {
  const auto has_more = [&](const UniqueIds& ids, std::int64_t window_ms) {
    return ids.expired(rule.now_ms, window_ms, kIdsForgottenAtOnce + 1).count > kIdsForgottenAtOnce;
  };
  const partition::Uniqueness& known = partition.uniqueness();
  return has_more(known.applied, rule.window_ms) || has_more(known.tokens, partition::kAddTokenMs);
}

std::int64_t base_offset_of(const ProducedRecords& records) {
  const auto is_gap = [](const auto& one, const auto& next) { return next.offset != one.offset + 1; };
  return std::ranges::adjacent_find(records, is_gap) == records.end() ? records.front().offset : -1;
}

}  // namespace kontiki::broker::intake
