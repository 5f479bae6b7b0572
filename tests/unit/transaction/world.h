// A coordinator of transactions with its replicated state, the log between them, and participants: shared by
// the tests of transaction. What is proposed is committed at once, unless it is held back.
#pragma once

#include "gtest/gtest.h"
#include "transaction/coordinator.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::transaction {

class World {
 public:
  explicit World(const Config& config = {}) : config_(config) { new_leader(); }

  // The coordinator dies; what it proposed and was not committed is lost, and another one takes over.
  void new_leader() {
    held.clear();
    tellings.clear();
    answers.clear();
    ++term;
    coordinator = std::make_unique<Coordinator>(transactions, config_);
    coordinator->become_leader(term, now_ms);
    commit(EntryKind::kTermStart, {});
    pump();
  }
  void commit(EntryKind kind, Slice payload) {
    Entry& entry = log.emplace_back();
    entry.header.index = Index(log.size());
    entry.header.term = term;
    entry.header.kind = kind;
    entry.payload = std::move(payload);
    transactions.apply(entry);
    coordinator->applied(entry, now_ms);
  }
  // After each call.
  void pump() {
    take();
    while ((!holding && !held.empty()) || (!deaf && !tellings.empty())) {
      if (!holding && !held.empty()) {
        const Slice payload = held.front();
        held.pop_front();
        commit(EntryKind::kCommand, payload);
      } else {
        deliver(true);
      }
      take();
    }
  }
  // The first of the news reaches its participants; the coordinator hears of that, or that it failed.
  void deliver(bool answered) {
    const Telling telling = tellings.front();
    tellings.pop_front();
    for (const LogId log_id : telling.participants)
      if (participants[log_id].take(telling.event))
        ends[{log_id, telling.event.producer, telling.event.number}] = telling.event.kind;
    coordinator->told(telling, answered, now_ms);
  }
  void wait(std::int64_t ms) {
    const std::int64_t until_ms = now_ms + ms;
    while (coordinator->next_deadline_ms() <= until_ms) {
      now_ms = std::max(now_ms, coordinator->next_deadline_ms());
      coordinator->tick(now_ms);
      ASSERT_GT(coordinator->next_deadline_ms(), now_ms) << "what is due is done";
      pump();
    }
    now_ms = until_ms;
  }
  RequestToken ask(Request request) {
    const RequestToken token(++tokens_);
    coordinator->ask(token, std::move(request), now_ms);
    pump();
    return token;
  }
  std::optional<Answer> answer_to(RequestToken token) {
    for (auto it = answers.begin(); it != answers.end(); ++it) {
      if (it->token != token) continue;
      const Answer answer = *it;
      answers.erase(it);
      return answer;
    }
    return std::nullopt;
  }
  // Of a request that is answered at once.
  Answer call(Request request) {
    const auto answer = answer_to(ask(std::move(request)));
    EXPECT_TRUE(answer.has_value()) << "it waits";
    return answer.value_or(Answer{.token = {}, .error = Error::kNotCoordinator});
  }

  Transactions transactions;
  std::unique_ptr<Coordinator> coordinator;
  std::vector<Entry> log;
  std::deque<Slice> held;
  std::deque<Telling> tellings;
  std::vector<Answer> answers;
  std::map<LogId, Participation> participants;
  // By group, producer and number: what came last.
  std::map<std::tuple<LogId, ProducerId, std::uint64_t>, TransactionEvent::Kind> ends;
  Term term{0};
  std::int64_t now_ms = 1'000'000;
  bool holding = false;  // nothing is committed
  bool deaf = false;     // participants hear nothing

 private:
  void take() {
    for (Slice& payload : coordinator->take_proposals()) held.push_back(std::move(payload));
    for (Answer& answer : coordinator->take_answers()) answers.push_back(answer);
    for (Telling& telling : coordinator->take_tellings()) tellings.push_back(std::move(telling));
    for (const Inquiry& inquiry : coordinator->take_inquiries()) {
      if (deaf || !has_begun(inquiry)) continue;
      coordinator->found_begun(inquiry, now_ms);
      take();
    }
  }
  bool has_begun(const Inquiry& inquiry) {
    return std::ranges::any_of(inquiry.participants, [&](LogId log_id) {
      const Participation::Newest* newest = participants[log_id].find(inquiry.producer);
      return newest != nullptr && newest->number >= inquiry.number;
    });
  }

  Config config_;
  std::uint64_t tokens_ = 0;
};

}  // namespace kontiki::transaction
