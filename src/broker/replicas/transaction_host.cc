#include "broker/replicas/transaction_host.h"

#include "broker/replicas/participant_notice.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/usable_state.h"
#include "broker/shard/shard_context.h"
#include "metadata/recovery.h"

#include <memory>
#include <utility>

namespace kontiki::broker {

void TransactionHost::ask(transaction::Request request, Done done) {
  waiting_.emplace(next_token_, std::move(done));
  coordinator_.ask(transaction::RequestToken(next_token_++), std::move(request), tell_time());
  pump();
}

void TransactionHost::confirm(const std::vector<std::string>&, std::move_only_function<void(Error)> done) {
  if (!leads()) return done(Error::kNotCoordinator);
  replica_->confirm_lead([this, done = std::move(done)](bool leads) mutable {
    if (!leads) return done(Error::kNotCoordinator);
    done(coordinator_.is_serving() ? Error::kNone : Error::kCoordinatorLoadInProgress);
  });
}

void TransactionHost::become_leader(Term term) {
  const bool may_be_old = shard_.options().accept_old_copy && era_of(term) > 0;
  coordinator_.become_leader(term, tell_time(),
                             may_be_old ? metadata::first_producer_id_of_era(shard_.cluster()) : kNoProducer);
}

void TransactionHost::answer() {
  for (const transaction::Answer& answer : coordinator_.take_answers()) {
    auto waiting = waiting_.extract(answer.token.value);
    CHECK(!waiting.empty(), "each request is answered once");
    const bool is_final =
        answer.error != Error::kNotCoordinator && answer.error != Error::kConcurrentTransactions;
    if (!answer.is_old_news || !is_final) {
      waiting.mapped()(answer);
      continue;
    }
    replica_->confirm_lead([answer, done = std::move(waiting.mapped())](bool leads) mutable {
      done(leads ? answer : transaction::Answer{.token = answer.token, .error = Error::kNotCoordinator});
    });
  }
}

void TransactionHost::act() {
  for (transaction::Telling& telling : coordinator_.take_tellings()) carry_out(std::move(telling));
  for (transaction::Inquiry& inquiry : coordinator_.take_inquiries()) carry_out(std::move(inquiry));
}

void TransactionHost::carry_out(transaction::Inquiry inquiry) {
  const ParticipantQuestion question{inquiry.producer, inquiry.number, inquiry.participants};
  shard_.ask_participants(question, [&shard = shard_, id = id_, inquiry = std::move(inquiry)] {
    TransactionHost* host = shard.is_stopped() ? nullptr : shard.replicas().transaction_host(id);
    if (host == nullptr) return;
    host->coordinator_.found_begun(inquiry, host->tell_time());
    host->pump_later();
  });
}

void TransactionHost::carry_out(transaction::Telling telling) {
  const auto still_leads = [&shard = shard_, id = id_, term = led_term()] {
    TransactionHost* host = shard.replicas().transaction_host(id);
    return host != nullptr && host->led_term() == term ? host : nullptr;
  };
  const bool may_fail = telling.patience_ms != transaction::kNever;
  auto notice = std::make_shared<ParticipantNotice>();
  notice->event = telling.event;
  notice->participants = telling.participants;
  notice->until_us = may_fail ? shard_.clock().monotonic_us() + telling.patience_ms * 1000 : kNever;
  notice->is_wanted = [still_leads] { return still_leads() != nullptr; };
  notice->done = [still_leads, telling = std::move(telling)](bool all) {
    TransactionHost* host = still_leads();
    if (host == nullptr) return;
    host->coordinator_.told(telling, all, host->tell_time());
    host->pump_later();
  };
  shard_.notify(std::move(notice));
}

void TransactionHost::apply(std::span<const Entry> entries) {
  for (const Entry& entry : entries) {
    transactions_.apply(entry);
    coordinator_.applied(entry, tell_time());
  }
  pump_later();
}

bool TransactionHost::restore(const Slice& snapshot) {
  give_up();
  answer();
  return is_usable(transactions_.restore(snapshot.bytes()), state_name());
}

bool TransactionHost::can_restore(const Slice& snapshot) const {
  return is_usable(transaction::Transactions().restore(snapshot.bytes()), state_name());
}

}  // namespace kontiki::broker
