// Producers, coordinators that die, and participants that hear late, twice or not at all: every transaction
// ends the same way for all who take part in it, as its producer was told; and the state follows from the
// log.
#include "base/prng.h"
#include "world.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace kontiki::transaction {
namespace {

using Kind = TransactionEvent::Kind;

struct Client {
  std::string id;
  Answer has;
  bool is_ready = false;
  std::set<LogId> wrote;         // in its open transaction: each was acknowledged
  std::optional<bool> deciding;  // it asked for that end, and may not have heard
};

class Storm {
 public:
  explicit Storm(std::uint64_t seed) : prng_(seed) {
    for (int i = 0; i < 4; ++i)
      clients_.push_back({.id = "t" + std::to_string(i), .has = {}, .wrote = {}, .deciding = {}});
  }

  void run() {
    for (int i = 0; i < 600; ++i) step();
    world_.holding = world_.deaf = false;
    world_.pump();
    world_.new_leader();
    world_.wait(200'000);
    for (const auto& [group, known] : world_.participants)
      for (std::int64_t id = 1; id <= fresh_; ++id) {
        const auto* newest = known.find(ProducerId(id));
        EXPECT_FALSE(newest != nullptr && newest->is_open) << "group " << group.value << " producer " << id;
      }
    for (const auto& [id, known] : world_.transactions.all())
      EXPECT_TRUE(known.state != State::kOngoing && !is_decided(known.state)) << to_string(known.state);
    // One end for all.
    std::map<std::pair<ProducerId, std::uint64_t>, std::set<Kind>> ends;
    for (const auto& [where, kind] : world_.ends) ends[{std::get<1>(where), std::get<2>(where)}].insert(kind);
    for (const auto& [which, kinds] : ends) {
      ASSERT_EQ(kinds.size(), 1u) << "producer " << which.first.value << " number " << which.second;
      committed_ += kinds.contains(Kind::kCommit);
    }
    for (const auto& [where, kind] : told_) {
      const auto end = world_.ends.find(where);
      ASSERT_NE(end, world_.ends.end());
      EXPECT_EQ(end->second, kind) << "the producer was told otherwise";
    }
    Transactions copy;
    for (const Entry& entry : world_.log) copy.apply(entry);
    EXPECT_EQ(copy, world_.transactions);
    Transactions restored;
    ASSERT_TRUE(restored.restore(copy.snapshot().bytes()));
    EXPECT_EQ(restored, copy);
  }
  std::size_t committed() const { return committed_; }

 private:
  void step() {
    switch (prng_.below(20)) {
      case 0:
        return world_.new_leader();
      case 1:
        world_.holding = !world_.holding;
        return world_.pump();
      case 2:
        world_.deaf = !world_.deaf;
        return world_.pump();
      case 3:
        return world_.wait(static_cast<std::int64_t>(prng_.below(20'000)));
      case 4:  // the participants hear it, and the coordinator does not hear of that
        if (!world_.tellings.empty()) {
          const Telling again = world_.tellings.front();
          world_.deliver(false);
          if (prng_.chance(1, 2)) world_.tellings.push_back(again);
        }
        return world_.pump();
      default:
        return use(clients_[prng_.below(clients_.size())]);
    }
  }

  void use(Client& client) {
    if (!client.is_ready || prng_.chance(1, 30)) return init(client);
    if (client.deciding || (!client.wrote.empty() && prng_.chance(1, 3))) return end(client);
    const LogId log_id(1 + prng_.below(5));
    const auto answer =
        world_.answer_to(world_.ask(AddRequest{client.id, client.has.producer, client.has.epoch, {log_id}}));
    if (answer && answer->error == Error::kNone) {
      ASSERT_TRUE(world_.participants[log_id].is_open(client.has.producer, client.has.epoch));
      client.wrote.insert(log_id);
    } else if (answer && answer->error == Error::kProducerFenced) {
      client.is_ready = false;
    }
  }

  // As a new instance, or as the one it was.
  void init(Client& client) {
    InitRequest request{.id = client.id, .timeout_ms = 30'000, .fresh = ProducerId(++fresh_)};
    const bool names_itself =
        client.has.producer != kNoProducer && client.wrote.empty() && prng_.chance(1, 2);
    if (names_itself) {
      request.producer = client.has.producer;
      request.epoch = client.has.epoch;
    }
    const auto answer = world_.answer_to(world_.ask(request));
    client.is_ready = answer && answer->error == Error::kNone;
    client.wrote.clear();
    client.deciding.reset();
    if (client.is_ready) client.has = *answer;
    if (answer && answer->error == Error::kProducerFenced) client.has = {};
  }

  void end(Client& client) {
    if (!client.deciding) client.deciding = prng_.chance(2, 3);
    const std::uint64_t number = world_.transactions.find(client.id)->number;
    const auto answer = world_.answer_to(
        world_.ask(EndRequest{client.id, client.has.producer, client.has.epoch, *client.deciding}));
    if (answer && answer->error == Error::kProducerFenced) client.is_ready = false;
    if (!answer || answer->error != Error::kNone) return;
    for (const LogId log_id : client.wrote)
      told_[{log_id, client.has.producer, number}] = *client.deciding ? Kind::kCommit : Kind::kAbort;
    client.wrote.clear();
    client.deciding.reset();
  }

  Prng prng_;
  World world_;
  std::vector<Client> clients_;
  std::int64_t fresh_ = 0;
  std::map<std::tuple<LogId, ProducerId, std::uint64_t>, Kind> told_;
  std::size_t committed_ = 0;
};

TEST(TransactionPropertyTest, AllWhoTakePartHearOfTheSameEnd) {
  std::size_t committed = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Storm storm(seed);
    storm.run();
    committed += storm.committed();
    if (testing::Test::HasFailure()) break;
  }
  EXPECT_GT(committed, 1000u);
}

TEST(TransactionPropertyTest, EveryFlippedOrMissingByteOfASnapshotIsRefused) {
  World world;
  world.ask(InitRequest{.id = "a", .timeout_ms = 1000, .fresh = ProducerId(5)});
  world.ask(AddRequest{"a", ProducerId(5), 0, {LogId(3), LogId(4)}});
  const Slice good = world.transactions.snapshot();
  Transactions target;
  for (std::size_t at = 0; at < good.size(); ++at) {
    Buffer bad(good.size());
    std::memcpy(bad.data(), good.data(), good.size());
    bad.data()[at] ^= std::byte{0x10};
    EXPECT_EQ(target.restore(Slice(bad).bytes()).error(), RestoreError::kDamaged) << at;
    EXPECT_FALSE(target.restore(good.sub(0, at).bytes())) << at;
  }
  EXPECT_EQ(target, Transactions());
}

}  // namespace
}  // namespace kontiki::transaction
