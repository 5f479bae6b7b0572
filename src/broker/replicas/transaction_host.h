// TransactionHost: the coordinator of some transactional ids on this broker: one raft log, with their state
// as its state machine (transaction::Transactions) and, while this broker leads it, the part that decides
// (transaction::Coordinator). Brings its decisions to the log and its notices to the participants. See
// docs/design/groups.md.
#pragma once

#include "broker/replicas/command_host.h"
#include "transaction/coordinator.h"
#include "transaction/transactions.h"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

class TransactionHost final : public CommandHost {
 public:
  using Error = transaction::Error;
  TransactionHost(ShardContext& shard, LogId id, TopicPartition name)
      : CommandHost(shard, id, std::move(name)), coordinator_(transactions_, {}) {}

  // Answered once, perhaps before this returns, also when the lead is lost.
  using Done = std::move_only_function<void(const transaction::Answer&)>;
  void ask(transaction::Request request, Done done);

  // For queries: kNone once a majority has confirmed that this broker leads and all that was committed before
  // is applied. Then, and only in `done`, find() and for_each() say nothing stale.
  void confirm(const std::vector<std::string>& ids, std::move_only_function<void(Error)> done);
  const transaction::Transaction* find(std::string_view id) const {
    const transaction::Transaction* unlogged = coordinator_.find_unlogged(id);
    return unlogged != nullptr ? unlogged : transactions_.find(id);
  }
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const auto& [id, logged] : transactions_.all()) {
      const transaction::Transaction* unlogged = coordinator_.find_unlogged(id);
      visit(id, unlogged != nullptr ? *unlogged : logged);
    }
  }
  const transaction::Transactions& transactions() const { return transactions_; }  // as the log has them

  // CommandHost
  bool serves() const override { return leads() && coordinator_.is_serving(); }

  // ReplicaHost: it takes part in nobody's transactions.
  void tell(const TransactionEvent&, ToldDone done) override { done(false); }

  // multiraft::StateMachine
  void apply(std::span<const Entry> entries) override;
  Slice snapshot() const override { return transactions_.snapshot(); }
  bool restore(const Slice& snapshot) override;
  bool can_restore(const Slice& snapshot) const override;

 private:
  void become_leader(Term term) override;
  void step_down() override { coordinator_.step_down(); }
  std::vector<Slice> take_proposals() override { return coordinator_.take_proposals(); }
  void answer() override;
  std::int64_t next_deadline_ms() const override { return coordinator_.next_deadline_ms(); }
  void tick() override { coordinator_.tick(tell_time()); }
  void act() override;
  void set_wall_ahead(const WallAhead& ahead) override { coordinator_.set_wall_ahead(ahead); }
  void carry_out(transaction::Telling telling);
  void carry_out(transaction::Inquiry inquiry);

  transaction::Transactions transactions_;
  transaction::Coordinator coordinator_;
  std::uint64_t next_token_ = 1;
  std::unordered_map<std::uint64_t, Done> waiting_;  // by token; bounded by the shard's budget for requests
};

}  // namespace kontiki::broker
