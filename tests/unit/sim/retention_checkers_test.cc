// The checkers of queues find what is wrong in broken histories of topics with retention, ttl and
// retention.unfinished.

#include "model/record_headers.h"
#include "partition/command.h"
#include "sim/check/lock_ends.h"
#include "sim/check/moved_records.h"
#include "sim/check/whole_logs.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

using share::State;
using testing::HasSubstr;
using testing::IsEmpty;

// One partition of the topic "t", which the groups "g" and "h" read.
class QueueHistoryTest : public testing::Test {
 protected:
  void begin(bool keeps_unfinished) {
    logs.follow(key.topic, {.name = "t", .groups = {"g", "h"}, .keeps_unfinished = keeps_unfinished});
    whole();
  }
  WholeLogs::Partition& whole() { return logs.partition(key); }
  void append(EntryKind kind, Slice payload) {
    Entry entry{.header = {}, .payload = std::move(payload)};
    entry.header.index = whole().last() + 1;
    entry.header.kind = kind;
    entry.header.base_offset = end;
    WholeLogs::committed(whole(), entry, now_ms);
  }
  void produce(std::string_view ttl = {}) {
    NewRecord record(now_ms, std::nullopt, as_bytes("v"));
    if (!ttl.empty()) record.add({"ttl", as_bytes(ttl)});
    const Slice batch = batch_from({&record, 1});
    Buffer stamped(batch.size());
    std::ranges::copy(batch.bytes(), stamped.data());
    stamp(stamped.span(), end, 0);
    append(EntryKind::kData, stamped);
    ++end;
  }
  void command(const partition::Command& command) { append(EntryKind::kCommand, partition::encode(command)); }
  void change(const std::string& group, std::int64_t offset, State state, std::int16_t count = 0,
              share::Cause cause = share::Cause::kNone) {
    command(share::Change{.group = group,
                          .start = {},
                          .lock = state == State::kAcquired ? share::Lock{"a", 1000} : share::Lock{},
                          .parts = {{Offset(offset), Offset(offset), state, count, cause}}});
  }
  void accept(const std::string& group, std::int64_t offset) {
    change(group, offset, State::kAcquired, 1);
    history.ending(group, key, offset);
    history.accepting(group, key, offset);
    change(group, offset, State::kFinished);
  }
  void reject(std::int64_t offset) {
    change("g", offset, State::kAcquired, 1);
    history.ending("g", key, offset);
    change("g", offset, State::kArchiving, 1, share::Cause::kRejected);
  }
  // A replica that has applied all entries but the last `behind` drops the records below `start`.
  void cut(std::int64_t start, std::uint64_t behind = 0) {
    WholeLogs::seen(whole(), behind, whole().last() - behind, Offset(start), Offset(start));
  }
  std::string judge() { return history.judge(key, whole().log, whole().losses); }
  // The dead-letter topic has a letter with this value for offset 0 of "g", or no letter.
  std::string judge_letter(std::optional<std::string_view> value) {
    std::vector<std::vector<Slice>> letters(1);
    if (value) {
      NewRecord letter(0, std::nullopt, as_bytes(*value));
      for (const auto& [name, text] :
           {std::pair{"group", "g"}, {"topic", "t"}, {"partition", "0"}, {"offset", "0"}})
        letter.add({std::string("__dlq.errors.") + name, as_bytes(text)});
      letters[0].push_back(batch_from({&letter, 1}));
    }
    MovedRecords moved;
    EXPECT_THAT(moved.read_dead_letters(letters), IsEmpty());
    return moved.check_source("g", "t", {key.topic, 0}, whole().log, whole().losses, history);
  }

  PartitionKey key{Uuid(), 0};
  WholeLogs logs;
  ShareHistory history;
  Offset end{0};
  std::int64_t now_ms = 1'000;
};

TEST_F(QueueHistoryTest, OnlyARecordThatIsGoneEndsWithoutAWord) {
  begin(false);
  produce();
  produce();
  cut(1);
  change("g", 0, State::kFinished);
  EXPECT_THAT(judge(), IsEmpty());
  change("g", 1, State::kFinished);
  cut(2);
  EXPECT_THAT(judge(), HasSubstr("offset 1 ends without a word")) << "it went only later";
}

TEST_F(QueueHistoryTest, AGroupBeginsAtTheFirstRecordThatIsThere) {
  begin(false);
  produce();
  produce();
  cut(1);
  command(share::Change{"g", share::Change::Kind::kBegin, Offset(1), {}, {}});
  EXPECT_THAT(judge(), IsEmpty());
  command(share::Change{"h", share::Change::Kind::kBegin, Offset(2), {}, {}});
  EXPECT_THAT(judge(), HasSubstr("group h begins at 2"));
}

TEST_F(QueueHistoryTest, ARecordExpiresOnlyAfterItsTtl) {
  begin(false);
  produce("100");
  produce("500");
  now_ms += 100;
  change("g", 0, State::kArchiving, 0, share::Cause::kExpired);
  change("h", 0, State::kFinished);
  EXPECT_THAT(judge(), IsEmpty());
  change("g", 1, State::kArchiving, 0, share::Cause::kExpired);
  EXPECT_THAT(judge(), HasSubstr("offset 1 expires before"));
}

TEST_F(QueueHistoryTest, RetentionKeepsWhatAnyReadingGroupHasNotFinished) {
  begin(true);
  logs.reads("g", key.topic);
  for (int i = 0; i < 3; ++i) produce();
  accept("g", 0);
  cut(1);
  logs.reads("h", key.topic);
  command(partition::DeleteRecords{Offset(2)});
  cut(2);
  EXPECT_THAT(judge(), IsEmpty()) << "one went before h came, and one was deleted";
  accept("g", 2);
  cut(3);
  accept("h", 2);
  EXPECT_THAT(judge(), HasSubstr("group h has not finished it"));
}

TEST_F(QueueHistoryTest, AGroupHoldsAPartitionThatIsAddedLater) {
  begin(true);
  logs.reads("g", key.topic);
  key.partition = 1;
  produce();
  cut(1);
  EXPECT_THAT(judge(), HasSubstr("takes offset 0"));
}

TEST_F(QueueHistoryTest, RetentionKeepsTheRecordOfADeadLetter) {
  begin(false);
  produce();
  reject(0);
  cut(1);
  EXPECT_THAT(judge_letter("v"), IsEmpty());
  EXPECT_THAT(judge_letter(""), HasSubstr("another value"));
  EXPECT_THAT(judge_letter(std::nullopt), HasSubstr("no dead letter"));
  cut(1, 1);
  EXPECT_THAT(judge_letter(""), IsEmpty()) << "that replica did not know of the rejection";
  EXPECT_THAT(judge_letter("w"), HasSubstr("another value"));
}

TEST_F(QueueHistoryTest, AJobThatWasDeadBeforeAPurgeHasAWholeLetter) {
  begin(false);
  produce();
  reject(0);
  command(partition::DeleteRecords{Offset(1)});
  EXPECT_THAT(judge_letter("v"), IsEmpty());
  EXPECT_THAT(judge_letter(""), HasSubstr("another value"));
  EXPECT_THAT(judge_letter(std::nullopt), HasSubstr("no dead letter"));
}

TEST_F(QueueHistoryTest, OnlyRetentionTakesASingleRecordFromItsMember) {
  begin(false);
  for (int i = 0; i < 3; ++i) produce();
  LockEnds ends;
  ends.sampled(key, Index(0), 0);
  ends.sampled(key, Index(100), 1'000);
  for (int i = 0; i < 3; ++i) change("g", i, State::kAcquired, 1);
  cut(1);
  change("g", 0, State::kFinished);
  EXPECT_THAT(ends.judge(key, whole().log, whole().losses), IsEmpty());
  change("g", 1, State::kAvailable, 1);
  EXPECT_THAT(ends.judge(key, whole().log, whole().losses), HasSubstr("but not offset 2"));
}

}  // namespace
}  // namespace kontiki::sim
