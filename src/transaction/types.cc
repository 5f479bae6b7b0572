#include "transaction/types.h"

namespace kontiki::transaction {

const char* to_string(State state) {
  switch (state) {
    case State::kEmpty:
      return "Empty";
    case State::kOngoing:
      return "Ongoing";
    case State::kPrepareCommit:
      return "PrepareCommit";
    case State::kPrepareAbort:
      return "PrepareAbort";
    case State::kCompleteCommit:
      return "CompleteCommit";
    case State::kCompleteAbort:
      return "CompleteAbort";
  }
  return "?";
}

std::optional<Ending> ending_of(const Transaction& transaction) {
  if (transaction.earlier || !is_decided(transaction.state)) return transaction.earlier;
  const bool commits = transaction.state == State::kPrepareCommit;
  return Ending{.event = {.kind = commits ? TransactionEvent::Kind::kCommit : TransactionEvent::Kind::kAbort,
                          .producer = transaction.producer,
                          .epoch = transaction.epoch,
                          .number = transaction.number},
                .participants = transaction.participants};
}

const std::string& id_of(const Request& request) {
  return std::visit([](const auto& asked) -> const std::string& { return asked.id; }, request);
}

}  // namespace kontiki::transaction
