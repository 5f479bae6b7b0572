// RedriveDeadLetters (API key 32003): sends dead letters back, or drops them. Asked of their partition's leader.
//
// The request reads letters at their partition, and finds their targets on the connection's shard, which knows the
// user's rights. Letters in a row with one target become one plan of the partition's mover. The plan also finishes the
// letters in their group's window, and is refused if one of them is not open any more. So no letter is sent twice.

#include "kafka/messages/redrive_dead_letters.h"

#include "broker/api/queues/letter_kind.h"
#include "broker/api/queues/open_letters.h"
#include "broker/api/queues/queue_request.h"
#include "broker/api/queues/redrive_targets.h"
#include "broker/api/queues/redriven_followers.h"
#include "broker/api/queues/redriven_ids.h"
#include "broker/api/queues/redriven_job.h"
#include "broker/api/queues/redriven_letter.h"
#include "broker/cluster/metadata_check.h"
#include "broker/intake/key_places.h"
#include "broker/queue/queues.h"
#include "broker/queue/remote_record.h"
#include "broker/replicas/key_rule.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/live_settings.h"
#include "kafka/compression.h"
#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// One request. Its callbacks own it; its members are used on the connection's shard only.
class RedriveRun : public std::enable_shared_from_this<RedriveRun> {
 public:
  RedriveRun(const RequestContext& context, LogId partition, LetterKind kind,
             kafka::RedriveDeadLettersRequest request, Respond<kafka::RedriveDeadLettersResponse> respond)
      : shard_(context.shard),
        partition_(partition),
        kind_(kind),
        request_(std::move(request)),
        targets_(shard_, context.caller, request_),
        group_(letters_group(shard_.cluster(), request_.topic)),
        target_keeps_letters_(only_keeps_letters(shard_.cluster(), request_.target_topic)),
        deadline_us_(shard_.clock().monotonic_us() + admin_timeout_us(request_.timeout_ms)),
        respond_(std::move(respond)),
        end_(request_.end_offset < 0 ? share::kOffsetMax : Offset(request_.end_offset)) {}

  void begin() {
    timer_ = shard_.deadlines().after(admin_timeout_us(request_.timeout_ms), [self = shared_from_this()] {
      self->timer_ = Deadlines::Id::kNone;
      self->finish(ErrorCode::kRequestTimedOut,
                   "the letters or their targets take longer than the request may");
    });
    read();
  }

 private:
  static constexpr std::int64_t kLettersAtOnce = 1024;
  static_assert(kLettersAtOnce <= kRemoteRecordsMax);
  // A record takes at most so many bytes of framing in a batch.
  static constexpr std::size_t kLetterFrameBytes = 24;

  using Letter = RedrivenLetter;
  using Refusal = RedriveTargets::Refusal;

  // For any shard: runs a step on the connection's shard, unless the request is answered by then.
  template <class... Values>
  auto then(void (RedriveRun::*step)(Values...)) {
    return [self = shared_from_this(), step,
            &home = shard_.executor()](std::remove_cvref_t<Values>... values) mutable {
      home.post([self = std::move(self), step, ... values = std::move(values)]() mutable {
        if (!self->is_over_) (*self.*step)(std::move(values)...);
      });
    };
  }

  void read() {
    const std::int64_t left = request_.count_max < 0 ? kLettersAtOnce : request_.count_max - response_.count;
    if (left == 0 || !respond_.wanted()) return finish(ErrorCode::kNone);
    const Offset skipped(
        std::max(request_.validate_only ? request_.validate_from : 0, response_.next_offset));
    RecordsToRead wanted{skipped, end_, static_cast<std::size_t>(std::min(left, kLettersAtOnce)),
                         deadline_us_};
    shard_.to_shard(
        shard_.shard_of(partition_), [id = partition_, group = group_, chosen = request_.offsets, wanted,
                                      done = then(&RedriveRun::take)](ShardContext& at) mutable {
          read_open_letters(at, id, std::move(group), std::move(chosen), std::move(wanted), std::move(done));
        });
  }

  void take(OpenLetters read) {
    if (read.error != ErrorCode::kNone) return finish(read.error);
    response_.next_offset = read.from.value;
    end_ = read.end;  // letters that fail again meanwhile are not taken again
    if (read.open.empty()) return finish(ErrorCode::kNone);
    open_ = std::move(read.open);
    ids_ = {};
    if (read.records.empty()) {
      gathered_end_ = read.gap_end;
      return commit();
    }
    for (ReadRecord& record : read.records) {
      const RecordBatchView::Record whole = only_record(record.batch);
      Letter& letter = letters_.emplace_back(record.offset, kafka::read_dead_letter(whole), whole.timestamp,
                                             record.mover, Slice(), Slice());
      (letter.facts.is_pointer ? letter.pointer : letter.content) = std::move(record.batch);
    }
    gather();
  }

  // Adds letters to the next plan until one does not belong into it.
  void gather() {
    for (; !letters_.empty(); letters_.pop_front()) {
      if (would_take_job(letters_.front())) return gathered_ > 0 ? commit() : refuse_job();
      if (!request_.drops) {
        if (!settle_key_rule()) return later(&RedriveRun::gather);
        if (ask_for_batches() || ask_for_ids()) return;
        const auto added = letters_.front().content.empty() ? fetch_original() : add(letters_.front());
        if (!fetching_.empty()) return;
        if (added != true && gathered_ > 0) break;
        if (!added && keep_letter(added.error())) continue;
        if (!added) return refuse_unless_behind(added.error());
      }
      ++gathered_;
      gathered_end_ = letters_.front().offset + 1;
    }
    gathered_ > 0 ? commit() : read();
  }

  // Returns true if the first letter is a follower whose queue has to be asked first. gather() then comes again.
  bool ask_for_batches() {
    const Letter& first = letters_.front();
    const metadata::Topic* queue = shard_.cluster().topic(first.facts.topic);
    if (queue == nullptr || first.content.empty() ||
        headers_after_redrive(first.facts, request_.target_topic) == LetterHeaders::kNone ||
        !followers_.needs_answer(first.facts, only_record(first.content), *queue))
      return false;
    std::vector<Offset> jobs;
    for (const Letter& letter : letters_)
      if (letter.facts.topic == first.facts.topic) jobs.push_back(earlier_offset(letter.facts, *queue));
    RedrivenFollowers::ask(shard_, *queue, std::move(jobs), then(&RedriveRun::got_batches));
    return true;
  }

  void got_batches(Uuid queue, std::map<Offset, std::string> followed) {
    if (followed.empty()) return later(&RedriveRun::gather);
    followers_.take_answer(queue, std::move(followed));
    gather();
  }

  // Returns true if the first letter has a unique id about which its queue has to be asked. gather() then comes again.
  bool ask_for_ids() {
    const Letter& first = letters_.front();
    if (first.content.empty()) return false;
    const RecordBatchView::Record content = only_record(first.content);
    if (!kafka::last_header(content, kafka::kUniqueIdHeader)) return false;
    const auto target = targets_.target_of(first, content);
    const auto id = target ? RedrivenIds::id_of(shard_.cluster(), first, *target) : std::nullopt;
    if (!id || ids_.knows(target->partition, *id)) return false;
    RedrivenIds::ask(shard_, target->partition, letters_, then(&RedriveRun::got_ids));
    return true;
  }

  void got_ids(std::optional<RedrivenIds::Answer> answer) {
    if (!answer) return later(&RedriveRun::gather);
    ids_.take_answer(*answer);
    gather();
  }

  bool keep_letter(const Refusal& refusal) {
    const bool is_orphan = refusal.is_orphan && (has_checked_metadata_ || !may_lack_metadata(shard_));
    if ((refusal.error != ErrorCode::kInvalidRecordState && !is_orphan) || !request_.passes_followers)
      return false;
    if (response_.kept.empty() && !refusal.has_expired) response_.why_kept = refusal.message;
    (refusal.has_expired ? response_.expired : response_.kept).push_back(letters_.front().offset.value);
    response_.next_offset = letters_.front().offset.value + 1;
    return true;
  }

  // A move task of SQS takes all messages of a dead-letter queue to another queue. A record without an origin and
  // without a target is refused later.
  bool would_take_job(const Letter& letter) const {
    if (kind_ == LetterKind::kAnyRecord || !letter.facts.topic.empty()) return false;
    return request_.drops || (kind_ == LetterKind::kAmongOthers && !request_.target_topic.empty());
  }

  void refuse_job() {
    finish(ErrorCode::kInvalidRequest,
           fmt::format("offset {} of partition {} is a job, and no dead letter{}",
                       letters_.front().offset.value, request_.partition,
                       kind_ == LetterKind::kInQueue
                           ? ""
                           : fmt::format("; if the topic has only dead letters, set {}=true on it",
                                         metadata::kTakesDeadLetters)));
  }

  // A topic that is no queue does not obey the header of a ttl.
  bool origin_ignores_ttl(const kafka::DeadLetter& letter) const {
    const metadata::Topic* origin = shard_.cluster().topic(letter.topic);
    return origin != nullptr && !topic_settings(origin->configs, shard_.options()).queue.obeys_ttl();
  }

  static Result<bool, Refusal> lost_original(std::string_view why) {
    return unexpected(Refusal{.error = ErrorCode::kResourceNotFound,
                              .message = fmt::format("its content was not copied, and {}", why),
                              .is_orphan = true});
  }

  // False if it needs another plan.
  Result<bool, Refusal> add(const Letter& letter) {
    const RecordBatchView::Record content = only_record(letter.content);
    // Nothing else tells whether a letter that a client wrote without the id means this topic.
    if (letter.facts.is_pointer && !letter.facts.topic_id && letter.mover == kNoProducer &&
        content.timestamp > letter.timestamp_ms)
      return lost_original("the message at its offset is newer than the letter");
    const auto target = targets_.target_of(letter, content);
    if (!target) return unexpected(target.error());
    const bool stays_letter = target_keeps_letters_ && request_.target_topic != letter.facts.topic;
    if (!stays_letter && target->queue.rules)
      if (std::string why = followers_.objection(letter.facts, content, *target->topic); !why.empty())
        return unexpected(Refusal{ErrorCode::kInvalidRecordState, std::move(why)});
    const std::int64_t now_ms = shard_.dating_ms();
    auto expires_ms = stays_letter ? std::nullopt : expiry_of(letter, target->queue);
    if (expires_ms && origin_ignores_ttl(letter.facts)) expires_ms.reset();
    const bool has_expired = expires_ms && *expires_ms <= now_ms;
    if (has_expired && !request_.with_expired)
      return unexpected(Refusal{ErrorCode::kInvalidRecordState,
                                "its ttl is over; `kontiki dlq redrive --with-expired` runs it all the same",
                                true});
    const auto id = stays_letter ? std::nullopt : RedrivenIds::id_of(shard_.cluster(), letter, *target);
    if (id && ids_.is_taken(target->partition, *id))
      return unexpected(
          Refusal{ErrorCode::kInvalidRecordState,
                  "an unfinished job has its unique id; redrive it when that job has ended, or drop it"});
    const auto steps =
        stays_letter || request_.from_start || !target->queue.rules ? Slice() : steps_to_continue(letter);
    if (!steps)
      return unexpected(
          Refusal{ErrorCode::kInvalidRecord,
                  "its steps are damaged; `kontiki dlq redrive --from-start` runs it without them"});
    const auto pointer = letter.facts.is_pointer ? std::optional(only_record(letter.pointer)) : std::nullopt;
    NewRecord record = stays_letter
                           ? letter_again(content, pointer, target->queue, now_ms)
                           : job_again(content, headers_after_redrive(letter.facts, request_.target_topic),
                                       target->queue, now_ms);
    if (records_.empty()) {
      // The headers of the redrive do not count: the topic may have taken the job with no byte to spare.
      const auto codec = codec_that_fits(record, target->batch_bytes_max);
      const bool is_unpacked_there =
          target->queue.rules || target->queue.has_ttl || !target->queue.delivery_topic.empty();
      if (!codec || (codec != Codec::kNone && is_unpacked_there &&
                     record.size() + steps->size() > shard_.options().limits.decompressed_bytes_max))
        return unexpected(
            Refusal{ErrorCode::kMessageTooLarge, "it is larger than max.message.bytes of its target"});
      target_ = target->partition;
      codec_ = *codec;
      bytes_ = RecordBatchView::kHeaderBytes;
    }
    if (expires_ms && !has_expired) record.add({kTtlHeader, as_bytes(std::to_string(*expires_ms - now_ms))});
    if (!steps->empty()) record.add({kRedriveStepsHeader, steps->bytes()});
    // The letters of Connect and Spring go back as they came.
    if (!stays_letter && !letter.facts.group.empty()) mark_as_redriven(record, content, target->only_group);
    if (!stays_letter && target->queue.rules &&
        headers_after_redrive(letter.facts, request_.target_topic) != LetterHeaders::kNone)
      mark_as_returned(record, content,
                       earlier_offset(letter.facts, *shard_.cluster().topic(letter.facts.topic)));
    const std::size_t bytes = record.size() + kLetterFrameBytes;
    const bool fits = bytes_ + bytes <= std::min(target->batch_bytes_max, limits::kMessageBytesMax);
    if (!records_.empty() && (target->partition != target_ || !fits)) return false;
    bytes_ += bytes;
    if (id) ids_.take(target->partition, *id);
    records_.push_back(std::move(record));
    return true;
  }

  // False while the target of the first letter is an ordered queue that has no partition for its key yet.
  bool settle_key_rule() {
    const auto target_name = [&](const Letter& letter) -> const std::string& {
      return request_.target_topic.empty() ? letter.facts.topic : request_.target_topic;
    };
    const Letter& first = letters_.front();
    if (request_.validate_only || first.content.empty()) return true;
    const auto target = targets_.topic_for(target_name(first), metadata::AclOperation::kWrite);
    const auto places = target ? intake::KeyPlaces::of(shard_.cluster(), **target) : std::nullopt;
    const auto first_key = places ? only_record(first.content).key : std::nullopt;
    if (!first_key || first_key->empty() || places->all_agree_on(*first_key)) return true;
    std::vector<intake::KeyAtSource> keys;
    for (const Letter& letter : letters_) {
      if (letter.content.empty() || target_name(letter) != target_name(first)) continue;
      const auto key = only_record(letter.content).key;
      const metadata::Topic* origin = shard_.cluster().topic(letter.facts.topic);
      const metadata::Topic* source = origin != nullptr ? origin : shard_.cluster().topic(request_.topic);
      if (key && !key->empty() && source != nullptr)
        keys.push_back({std::string(as_text(*key)), source,
                        origin != nullptr ? letter.facts.partition : request_.partition});
    }
    return key_rule_.settle(shard_, *places, keys);
  }

  // Sets fetching_, or refuses the first letter.
  Result<bool, Refusal> fetch_original() {
    const Letter& first = letters_.front();
    const auto topic = targets_.topic_for(first.facts.topic, metadata::AclOperation::kRead);
    if (!topic) return unexpected(topic.error());
    const metadata::PartitionInfo* origin =
        shard_.cluster().partition(first.facts.topic, first.facts.partition);
    if (origin == nullptr || first.facts.offset < 0) return lost_original("the original is deleted");
    // Letters of older versions have no id, but the stamp of their batch names the partition that wrote them.
    const std::optional<metadata::Copy>& copy = (*topic)->copy;
    const bool is_of_source =
        copy && (first.facts.topic_id ? std::ranges::count(copy->lineage(), *first.facts.topic_id) > 0
                                      : first.mover == partition::copied_move_stamp().id);
    const bool is_same =
        first.facts.topic_id
            ? first.facts.topic_id == (*topic)->id
            : first.mover == kNoProducer || first.mover == partition::move_stamp(origin->log_id, 0).id;
    if (!is_same && !is_of_source)
      return lost_original(fmt::format("the original was in an earlier topic named '{}'", first.facts.topic));
    fetching_ = offsets_to_fetch(letters_, fetches_singly_);
    read_records_anywhere(shard_, origin->log_id, fetching_, then(&RedriveRun::fetched));
    return false;
  }

  void fetched(ErrorCode error, std::vector<Slice> batches) {
    const std::vector<Offset> offsets = std::exchange(fetching_, {});
    if (error != ErrorCode::kNone && !kafka::is_retriable(error)) {
      if (offsets.size() == 1) return refuse({error, "its original cannot be read"});
      fetches_singly_ = true;
    }
    if (error != ErrorCode::kNone) return later(&RedriveRun::gather);
    for (Letter& letter : letters_) {
      const auto at = std::ranges::lower_bound(offsets, Offset(letter.facts.offset));
      const auto place = static_cast<std::size_t>(at - offsets.begin());
      if (at == offsets.end() || at->value != letter.facts.offset || place >= batches.size() ||
          !letter.shares_origin(letters_.front()))
        continue;
      letter.content = batches[place];
      if (letter.content.empty()) letter.facts.offset = -1;
    }
    gather();
  }

  void commit() {
    partition::MovePlan plan;
    plan.target = target_;
    plan.group = group_;
    for (const Offset offset : open_)
      if (offset.value >= response_.next_offset && offset < gathered_end_)
        share::append(plan.sent_back, {offset, offset, share::State::kFinished});
    plan.sent_back.back().last = gathered_end_ - 1;  // a gap may reach beyond the offsets that were read
    first_gathered_ = plan.sent_back.front().first;
    if (!records_.empty()) plan.batch = kafka::compressed(batch_from(std::exchange(records_, {})), codec_);
    auto done = then(&RedriveRun::committed);
    if (request_.validate_only) return done(ErrorCode::kNone);
    shard_.to_shard(shard_.shard_of(partition_), [id = partition_, plan = std::move(plan),
                                                  done = std::move(done)](ShardContext& at) mutable {
      PartitionHost* host = at.host(id);
      host == nullptr ? done(ErrorCode::kNotLeaderOrFollower)
                      : at.queues().redrive(*host, std::move(plan), std::move(done));
    });
  }

  void committed(ErrorCode error) {
    const std::int64_t count = std::exchange(gathered_, 0);
    if (error == ErrorCode::kRequestTimedOut) {
      letters_.clear();
      return later(&RedriveRun::read);
    }
    if (error == ErrorCode::kPolicyViolation) {
      response_.refused_offset = first_gathered_.value;
      return finish(
          error, "too many letters that are done lie between open ones, so the oldest letters must go first");
    }
    if (error != ErrorCode::kNone) return finish(error);
    response_.count += count;
    response_.next_offset = gathered_end_.value;
    respond_.wanted() ? gather() : finish(ErrorCode::kNone);
  }

  void later(void (RedriveRun::*step)()) { shard_.deadlines().after(kLookAgainUs, then(step)); }

  // Newer metadata may have the target, the permission or a higher limit.
  void refuse_unless_behind(const Refusal& refusal) {
    if (!may_lack_metadata(shard_) || std::exchange(has_checked_metadata_, true)) return refuse(refusal);
    check_metadata(shard_, then(&RedriveRun::checked));
  }

  void checked(bool is_current) {
    if (is_current) return gather();
    finish(ErrorCode::kLeaderNotAvailable, "this broker has not caught up with the cluster; try again");
  }

  void refuse(const Refusal& refusal) {
    response_.refused_offset = letters_.front().offset.value;
    finish(refusal.error, refusal.message);
  }

  void finish(ErrorCode error, std::string message = {}) {
    is_over_ = true;
    response_.error_code = error;
    response_.error_message = std::move(message);
    shard_.count_error(error);
    respond_(response_);
    shard_.deadlines().cancel(timer_);
  }

  ShardContext& shard_;
  const LogId partition_;
  const LetterKind kind_;
  const kafka::RedriveDeadLettersRequest request_;
  const RedriveTargets targets_;
  const std::string group_;
  const bool target_keeps_letters_;
  const std::int64_t deadline_us_;
  Respond<kafka::RedriveDeadLettersResponse> respond_;

  kafka::RedriveDeadLettersResponse response_;  // the next plan goes on from its next_offset
  Offset end_;
  std::deque<Letter> letters_;  // read, and in no plan yet; at most kLettersAtOnce
  std::vector<Offset> open_;    // of the last read
  // The next plan.
  std::int64_t gathered_ = 0;
  Offset first_gathered_;
  Offset gathered_end_;
  LogId target_;
  Codec codec_ = Codec::kNone;
  std::vector<NewRecord> records_;
  std::size_t bytes_ = 0;
  KeyRuleOfMoves key_rule_;
  RedrivenFollowers followers_;
  RedrivenIds ids_;  // of the last read

  std::vector<Offset> fetching_;  // of the first letter's origin; empty unless a fetch is under way
  bool fetches_singly_ = false;   // after an error, which may belong to any of the offsets
  bool has_checked_metadata_ = false;
  bool is_over_ = false;
  Deadlines::Id timer_ = Deadlines::Id::kNone;
};

}  // namespace

void handle(const RequestContext& context, kafka::RedriveDeadLettersRequest request,
            Respond<kafka::RedriveDeadLettersResponse> respond) {
  const auto partition = queue_partition(context.shard.cluster(), request.topic, request.partition);
  kafka::RedriveDeadLettersResponse refusal;
  if (!partition) {
    refusal.error_code = partition.error();
  } else if (std::string why = refusal_if_copy(context.shard.cluster(), request.topic); !why.empty()) {
    refusal.error_code = ErrorCode::kPolicyViolation;
    refusal.error_message = std::move(why);
  } else if (std::ranges::adjacent_find(request.offsets, std::greater_equal()) != request.offsets.end()) {
    refusal.error_code = ErrorCode::kInvalidRequest;
    refusal.error_message = "the offsets must rise";
  } else if (!request.drops && request.target_topic == request.topic) {
    refusal.error_code = ErrorCode::kInvalidRequest;
    refusal.error_message =
        fmt::format("the letters are in '{}' already; name another topic, or none to send each to its origin",
                    request.topic);
  } else {
    const metadata::Cluster& cluster = context.shard.cluster();
    const auto kind = letter_kind(cluster, *cluster.topic(request.topic));
    if (kind)
      return std::make_shared<RedriveRun>(context, *partition, *kind, std::move(request), std::move(respond))
          ->begin();
    refusal.error_code = ErrorCode::kInvalidRequest;
    refusal.error_message = kind.error();
  }
  context.shard.count_error(refusal.error_code);
  respond(refusal);
}

}  // namespace kontiki::broker
