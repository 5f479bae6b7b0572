#include "broker/replicas/coordinator_host.h"

#include "base/log.h"
#include "base/printable.h"
#include "broker/replicas/offsets_reader.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/usable_state.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kTopicsRetryUs = 1'000'000;
constexpr std::int64_t kTopicsTimeoutUs = 30'000'000;

// A refusal that ends its client. A coordinator that was replaced may know neither the transaction of now nor
// who came back as which static member.
bool is_final(const decltype(group::Answer::body)& body) {
  const group::Error error = std::visit([](const auto& answer) { return answer.error; }, body);
  return error == group::Error::kInvalidTxnState || error == group::Error::kInvalidProducerEpoch ||
         error == group::Error::kFencedInstanceId || error == group::Error::kUnreleasedInstanceId ||
         error == group::Error::kFencedMemberEpoch || error == group::Error::kGroupIdNotFound;
}

const char* explanation_of(group::OffsetLoss::Reason reason) {
  switch (reason) {
    case group::OffsetLoss::Reason::kUnused:
      return "No member has used them for offsets.retention.minutes.";
    case group::OffsetLoss::Reason::kUnusedLong:
      return "No member has used them for a year, or for the time that their commit has named.";
    case group::OffsetLoss::Reason::kPassed:
      return "No member has used them for a week, and the messages at these offsets are deleted.";
    case group::OffsetLoss::Reason::kNoRoom:
      break;
  }
  return "No member has used them for a week, and the coordinator needs their room.";
}

}  // namespace

CoordinatorHost::CoordinatorHost(ShardContext& shard, LogId id, TopicPartition name,
                                 const group::Config& config, Prng prng)
    : CommandHost(shard, id, std::move(name)),
      topics_(shard.cluster(), shard.options()),
      coordinator_(groups_, topics_, config, prng),
      reader_(std::make_unique<OffsetsReader>(*this, groups_, topics_)) {}

CoordinatorHost::~CoordinatorHost() = default;

void CoordinatorHost::upkeep(std::int64_t) {
  reader_->upkeep();
}

// ---- requests -------------------------------------------------------------------------------------------

group::RequestToken CoordinatorHost::open(Done done) {
  waiting_.emplace(next_token_, std::move(done));
  return group::RequestToken(next_token_++);
}

void CoordinatorHost::carry_out(group::RequestToken token, const group::JoinRequest& request) {
  coordinator_.join(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::SyncRequest& request) {
  coordinator_.sync(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::Caller& request) {
  coordinator_.heartbeat(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::ConsumerRequest& request) {
  coordinator_.heartbeat(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::ShareRequest& request) {
  coordinator_.share_heartbeat(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const FreeShareGroupAsk& request) {
  coordinator_.free_share_group(token, request.group, request.creates, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::LeaveRequest& request) {
  coordinator_.leave(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::CommitRequest& request) {
  coordinator_.commit_offsets(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const group::DeleteOffsetsRequest& request) {
  coordinator_.delete_offsets(token, request, tell_time());
}
void CoordinatorHost::carry_out(group::RequestToken token, const DeleteGroupAsk& request) {
  coordinator_.delete_group(token, request.group, tell_time());
}

void CoordinatorHost::tell(const TransactionEvent& event, ToldDone done) {
  coordinator_.tell(open([done = std::move(done)](Body body) mutable {
                      done(std::get<group::ErrorAnswer>(body).error == group::Error::kNone);
                    }),
                    event);
  pump();
}

void CoordinatorHost::confirm(std::vector<std::string> groups,
                              std::move_only_function<void(group::Error)> done) {
  if (!leads()) return done(group::Error::kNotCoordinator);
  replica_->confirm_lead([this, groups = std::move(groups), done = std::move(done)](bool leads) mutable {
    if (!leads) return done(group::Error::kNotCoordinator);
    if (!coordinator_.is_serving()) return done(group::Error::kCoordinatorLoadInProgress);
    const group::RequestToken token =
        open([done = std::move(done)](Body body) mutable { done(std::get<group::ErrorAnswer>(body).error); });
    coordinator_.await_commands(token, groups);
    answer();
  });
}

// ---- what the coordinator wants -------------------------------------------------------------------------

void CoordinatorHost::answer() {
  for (group::Answer& answer : coordinator_.take_answers()) {
    auto waiting = waiting_.extract(answer.token.value);
    CHECK(!waiting.empty(), "each request is answered once");
    if (!is_final(answer.body)) {
      waiting.mapped()(std::move(answer.body));
      continue;
    }
    replica_->confirm_lead(
        [body = std::move(answer.body), done = std::move(waiting.mapped())](bool leads) mutable {
          const auto disown = [](auto& refusal) {
            refusal = {};
            refusal.error = group::Error::kNotCoordinator;
          };
          if (!leads) std::visit(disown, body);
          done(std::move(body));
        });
  }
}

void CoordinatorHost::act() {
  for (const group::OffsetLoss& loss : coordinator_.take_losses())
    log(loss.reason == group::OffsetLoss::Reason::kPassed ? LogLevel::kInfo : LogLevel::kWarning,
        "The group '{}' loses its offsets of {} partition(s). {} If it returns, it begins where its auto.offset.reset says.",
        printable(loss.group), loss.offsets, explanation_of(loss.reason));
  const std::set<TopicPartition> asked = coordinator_.take_start_questions();
  if (asked.empty()) return;
  shard_.ask_log_starts(asked, [&shard = shard_, id = id_](const std::map<TopicPartition, Offset>& starts) {
    CoordinatorHost* host = shard.is_stopped() ? nullptr : shard.replicas().coordinator(id);
    if (host == nullptr) return;
    host->coordinator_.learn_starts(starts, host->tell_time());
    host->pump();
  });
}

// ---- topics that are gone -------------------------------------------------------------------------------

void CoordinatorHost::topic_deleted(const std::string& topic, const TopicId& id) {
  coordinator_.delete_topic_offsets(topic, id);
  pump();
}

bool CoordinatorHost::is_replaced(const std::string& topic, const TopicId& id) const {
  const metadata::Topic* now = shard_.cluster().topic(topic);
  return now != nullptr && !id.is_zero() && now->id != id;
}

std::vector<std::pair<std::string, TopicId>> CoordinatorHost::deleted_topics() const {
  std::vector<std::pair<std::string, TopicId>> deleted;
  for (const auto& [name, id] : groups_.topics()) {
    const auto& cluster = shard_.cluster();
    if ((id.is_zero() ? cluster.topic(name) : cluster.topic(id)) == nullptr) deleted.emplace_back(name, id);
  }
  return deleted;
}

void CoordinatorHost::forget_deleted_topics() {
  if (!coordinator_.is_serving()) return;
  const auto missing = deleted_topics();
  knows_topics_ = missing.empty();
  if (knows_topics_) return;
  // They may be newer than this broker's metadata. A command that changes nothing, once applied here, comes
  // after whatever created them.
  shard_.submit(metadata::SetTopicConfigs{.id = missing.front().second, .set = {}, .remove = {}},
                kTopicsTimeoutUs, [&shard = shard_, id = id_, term = led_term()](const SubmitResult& result) {
                  CoordinatorHost* host = shard.replicas().coordinator(id);
                  if (host == nullptr || host->led_term() != term) return;  // a later lead looks for itself
                  if (!result) return host->forget_deleted_topics_later();
                  host->knows_topics_ = true;
                  for (const auto& [topic, topic_id] : host->deleted_topics())
                    host->coordinator_.delete_topic_offsets(topic, topic_id);
                  host->pump();
                });
}

void CoordinatorHost::forget_deleted_topics_later() {
  shard_.deadlines().after(kTopicsRetryUs, [&shard = shard_, id = id_] {
    if (CoordinatorHost* host = shard.replicas().coordinator(id)) host->forget_deleted_topics();
  });
}

// ---- the log --------------------------------------------------------------------------------------------

void CoordinatorHost::apply(std::span<const Entry> entries) {
  const bool served = coordinator_.is_serving();
  for (const Entry& entry : entries) {
    reader_->apply(entry);
    coordinator_.applied(entry, tell_time());
  }
  reader_->applied();
  answer();
  pump_later();
  if (coordinator_.is_serving() && !served) forget_deleted_topics_later();
}

void CoordinatorHost::step_down() {
  knows_topics_ = false;
  coordinator_.step_down();
  reader_->step_down();
}

bool CoordinatorHost::restore(const Slice& snapshot) {
  give_up();
  answer();
  const auto restored = groups_.restore(snapshot.bytes());
  reader_->restored();
  return is_usable(restored, state_name());
}

bool CoordinatorHost::can_restore(const Slice& snapshot) const {
  return is_usable(group::Groups().restore(snapshot.bytes()), state_name());
}

}  // namespace kontiki::broker
