#include "commands/messages/consume_group.h"

#include "cli/notice.h"
#include "commands/connection/silence.h"
#include "commands/records/ends.h"
#include "commands/records/loss_watch.h"
#include "commands/records/message_decoder.h"
#include "commands/records/message_writer.h"
#include "commands/records/topic_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace kontiki::commands {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kGroupPollMs = 100;
constexpr std::chrono::seconds kFlushEach(1);    // while there is always more
constexpr std::chrono::minutes kDeletedWait(5);  // a deleted topic may be created again

Client::Settings settings_of(const ConsumeOptions& options) {
  const bool from_end = options.from.kind == StartAt::Kind::kEnd;
  return {{"group.id", options.group},
          {"auto.offset.reset", from_end ? "latest" : "earliest"},
          {"enable.partition.eof", "true"},
          {"enable.auto.commit", "false"},        // a commit follows a look at the topic's id
          {"enable.auto.offset.store", "false"},  // only what was written counts as read
          {"fetch.wait.max.ms", "100"}};
}

// The membership of one group, for one topic.
class Member {
 public:
  Member(Io& io, Client& client, const ConsumeOptions& options)
      : io_(io),
        client_(client),
        options_(options),
        writer_(io, options.format, options.json),
        watch_(client.session(), options.topic) {
    rd_kafka_poll_set_consumer(client.handle());
  }
  ~Member() { rd_kafka_consumer_close(client_.handle()); }  // leaves the group
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  Outcome<void> join(const TopicInfo& topic) {
    // The watch has connected.
    if (auto checked = client_.session().check_not_too_old(); !checked) return checked;
    if (options_.exit_at_end) {
      std::vector<std::int32_t> partitions;
      for (const PartitionInfo& partition : topic.partitions) partitions.push_back(partition.id);
      ends_.emplace(client_, options_.topic, partitions);
    }
    const PartitionList topics(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(topics.get(), options_.topic.c_str(), RD_KAFKA_PARTITION_UA);
    const auto error = rd_kafka_subscribe(client_.handle(), topics.get());
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
    return unexpected(client_.failure(error, fmt::format("join group '{}'", options_.group), need()));
  }

  // Until the count, the end, Ctrl-C or an error. A signal also ends a write that waits for whoever reads the
  // messages: what had gone out before counts as read.
  Outcome<void> run() {
    auto done = read();
    if (!done && interrupted()) writer_.drop();
    auto committed = commit();
    return done || interrupted() ? committed : done;
  }

 private:
  kafka_client::Need need() const {
    return kafka_client::Need(kafka_client::AclOperation::kRead, options_.topic, options_.group);
  }

  Outcome<void> read() {
    Progress progress(io_.err, "consumed");
    Silence silence(client_, io_.err);
    LossWatch losses(client_.session(), io_.err, options_.topic);
    while (!interrupted() && !is_complete()) {
      if (auto kept = commit_if_due(); !kept) return kept;
      const Message message(
          rd_kafka_consumer_poll(client_.handle(), writer_.is_flushed() ? kGroupPollMs : 0));
      if (!message) {
        if (auto flushed = flush(); !flushed) return flushed;
        if (writer_.messages() == 0) progress.say("nothing yet");
        silence.lasts();
        if (losses.is_due())
          if (auto sound = losses.look(assigned()); !sound) return sound;
        if (deleted_at_ && Clock::now() - *deleted_at_ > kDeletedWait)
          return unexpected(cannot_read(RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART));
        continue;
      }
      if (auto sound = losses.note(*message); !sound) {
        if (auto flushed = flush(); !flushed) return flushed;
        return sound;
      }
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR || message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        silence.ended();
        deleted_at_.reset();
      }
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        if (auto written = write(*message); !written) return written;
        progress.show(writer_.messages());
        if (Clock::now() - flushed_at_ < kFlushEach) continue;
        if (auto flushed = flush(); !flushed) return flushed;
      } else if (auto noted = note(*message); !noted) {
        return noted;
      }
    }
    return flush();
  }

  bool is_complete() {
    if (options_.count > 0 && writer_.messages() >= options_.count) return true;
    // The assignment may be long: it is looked at when a partition has come to its end, and when nothing comes.
    const std::size_t reached = ends_ ? ends_->reached().size() : 0;
    if (reached == 0 || (reached == judged_ && !writer_.is_flushed())) return false;
    judged_ = reached;
    const auto partitions = assigned();  // what was read before may be somebody else's by now
    return !partitions.empty() && std::ranges::includes(ends_->reached(), partitions);
  }

  std::set<std::int32_t> assigned() const {
    rd_kafka_topic_partition_list_t* list = nullptr;
    std::set<std::int32_t> partitions;
    if (rd_kafka_assignment(client_.handle(), &list) != RD_KAFKA_RESP_ERR_NO_ERROR) return partitions;
    const PartitionList owned(list);
    for (int i = 0; i < list->cnt; ++i) partitions.insert(list->elems[i].partition);
    return partitions;
  }

  Outcome<void> write(const rd_kafka_message_t& message) {
    const RecordView record = view_of(message);
    const auto decoded = decoder_.decode(client_.session(), record);
    if (!decoded) return unexpected(decoded.error());
    if (ends_) ends_->read(message.partition, message.offset);
    next_[message.partition] = message.offset + 1;
    return writer_.write(record, *decoded);
  }

  // What has gone out counts as read.
  Outcome<void> flush() {
    if (auto flushed = writer_.flush(); !flushed) return flushed;
    flushed_at_ = Clock::now();
    for (const auto& [partition, offset] : next_) flushed_[partition] = offset;
    next_.clear();
    return {};
  }

  // The next commit takes the offsets that are stored here.
  void store() {
    if (flushed_.empty()) return;
    const PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(flushed_.size())));
    for (const auto& [partition, offset] : flushed_)
      rd_kafka_topic_partition_list_add(list.get(), options_.topic.c_str(), partition)->offset = offset;
    flushed_.clear();
    has_stored_ = true;
    // A partition that went to another member is that one's to commit.
    rd_kafka_offsets_store(client_.handle(), list.get());
  }

  // Offsets are stored before the question for the topic's id, and committed after its answer.
  Outcome<void> commit_if_due() {
    if (!watch_.is_due(!flushed_.empty())) return {};
    if (deleted_at_ && assigned().empty()) {  // the group's next assignment starts afresh
      next_.clear();
      flushed_.clear();
      watch_.forget();
    }
    if (!watch_.is_asking()) store();
    const auto seen = watch_.look();
    if (!seen) return unexpected(seen.error());
    // The next commit repeats one that fails.
    if (*seen == TopicWatch::Seen::kSame && has_stored_) rd_kafka_commit(client_.handle(), nullptr, 1);
    return {};
  }

  Outcome<void> commit() {
    store();
    if (!has_stored_) return {};
    const auto seen = watch_.look_now(client_.session().client().patience_us());
    if (!seen) return unexpected(seen.error());
    if (*seen == TopicWatch::Seen::kDeleted) return {};
    const auto error = *seen == TopicWatch::Seen::kSame ? rd_kafka_commit(client_.handle(), nullptr, 0)
                                                        : RD_KAFKA_RESP_ERR__TIMED_OUT;
    const bool is_deleted = error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;  // then nothing is read again
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR || error == RD_KAFKA_RESP_ERR__NO_OFFSET || is_deleted) return {};
    return unexpected(client_.failure(
        error,
        fmt::format("commit the offsets of group '{}', so the messages will be read again", options_.group),
        need()));
  }

  // An event that is not a message. Trouble with brokers passes: librdkafka goes on trying.
  Outcome<void> note(const rd_kafka_message_t& event) {
    switch (event.err) {
      // Behind the last message there may be ends of transactions, and what was deleted: that is read, too.
      case RD_KAFKA_RESP_ERR__PARTITION_EOF:
        if (ends_) ends_->reached(event.partition);
        // A partition without any message needs no offset: the group begins at its first one anyway.
        if (event.offset > 0 || options_.from.kind == StartAt::Kind::kEnd)
          next_[event.partition] = event.offset;
        return {};
      // Whoever reads our output took a break, and the group went on without us: the next poll joins it
      // again.
      case RD_KAFKA_RESP_ERR__MAX_POLL_EXCEEDED:
        next_.clear();  // perhaps another member's by now
        flushed_.clear();
        return {};
      case RD_KAFKA_RESP_ERR__TRANSPORT:
      case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
      case RD_KAFKA_RESP_ERR__TIMED_OUT:
      case RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE:
      case RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS:
      case RD_KAFKA_RESP_ERR_NOT_COORDINATOR:
        return {};
      case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
        if (!deleted_at_) deleted_at_ = Clock::now();
        cli::print_notice(io_.err, "kontiki: topic '{}' was deleted; waiting {} minutes for a new one\n",
                          options_.topic, kDeletedWait.count());
        return {};
      default:
        return unexpected(cannot_read(event.err));
    }
  }

  Failure cannot_read(rd_kafka_resp_err_t error) const {
    const std::string_view hint =
        error == RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL
            ? "; if this is the group of a queue, use `kontiki queue work` or another --group. If its members use "
              "group.protocol=consumer, the brokers' group.consumer.migration.policy must not be disabled"
            : "";
    return {exit_code_of(error), fmt::format("cannot read topic '{}' in group '{}': {}{}", options_.topic,
                                             options_.group, describe(error, need()), hint)};
  }

  Io& io_;
  Client& client_;
  const ConsumeOptions& options_;
  MessageWriter writer_;
  MessageDecoder decoder_{client_.session().client(), io_.err, options_.work.decodes};
  TopicWatch watch_;
  std::map<std::int32_t, std::int64_t> next_;     // after what was written since the last flush, by partition
  std::map<std::int32_t, std::int64_t> flushed_;  // after what has gone out since the last store()
  bool has_stored_ = false;
  Clock::time_point flushed_at_ = Clock::now();
  std::optional<Clock::time_point> deleted_at_;  // of the topic
  std::optional<Ends> ends_;                     // if it is to stop there
  std::size_t judged_ = 0;                       // partitions at their end when is_complete() last looked
};

}  // namespace

int run_consume_in_group(Io& io, const ConsumeOptions& options) {
  using Kind = StartAt::Kind;
  if (!options.partitions.empty())
    return fail(io, {ExitCode::kUsage,
                     "--partition and --group exclude each other: the group assigns the partitions"});
  if (options.from.kind != Kind::kBeginning && options.from.kind != Kind::kEnd)
    return fail(io, {ExitCode::kUsage,
                     "with --group, --from must be beginning or end; use `kontiki group reset-offsets` "
                     "for other positions"});
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers, settings_of(options));
  if (!client) return fail(io, client.error());
  const auto info = (*client)->topic(options.topic);
  if (!info) return fail(io, info.error());
  catch_interrupts();
  Member member(io, **client, options);
  if (auto joined = member.join(*info); !joined) return fail(io, joined.error());
  if (auto done = member.run(); !done) return fail(io, done.error());
  return 0;
}

}  // namespace kontiki::commands
