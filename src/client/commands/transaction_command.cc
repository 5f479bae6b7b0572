// `kontiki transaction`: lists open transactions and aborts one.
#include "cli/units.h"
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/commands/group_command.h"
#include "client/connection/client.h"
#include "client/connection/raw_call.h"
#include "client/connection/routes.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::client {
namespace {

using DescribedTransaction = kafka::DescribeTransactionsResponse::Transaction;

struct TransactionOptions {
  std::string id;
  bool all = false;
  bool json = false;
};

bool is_unfinished(const std::string& state) {
  return state == "Ongoing" || state.starts_with("Prepare");
}

// -1 if it is not open.
std::int64_t open_ms(const DescribedTransaction& transaction, std::int64_t now_ms) {
  if (!is_unfinished(transaction.transaction_state) || transaction.transaction_start_time_ms < 0) return -1;
  return std::max<std::int64_t>(0, now_ms - transaction.transaction_start_time_ms);
}

Answered add_transactions_of(RawConnection& broker, bool all,
                             std::map<std::string, DescribedTransaction>& into) {
  const auto listed = broker.call(kafka::ListTransactionsRequest{}, 0);
  if (!listed) return std::nullopt;
  kafka::DescribeTransactionsRequest request;
  for (const auto& one : listed->transaction_states)
    if (all || is_unfinished(one.transaction_state))
      request.transactional_ids.push_back(one.transactional_id);
  if (request.transactional_ids.empty()) return listed->error_code;
  const auto described = broker.call(request, 0);
  if (!described) return std::nullopt;
  for (const DescribedTransaction& one : described->transaction_states) {
    if (one.error_code == kafka::ErrorCode::kTransactionalIdNotFound) continue;  // expired meanwhile
    if (one.error_code != kafka::ErrorCode::kNone) return one.error_code;
    if (all || is_unfinished(one.transaction_state)) into[one.transactional_id] = one;
  }
  return listed->error_code;
}

Outcome<void> list_transactions(Io& io, Routes& routes, const TransactionOptions& options) {
  std::map<std::string, DescribedTransaction> by_id;
  const auto attempt = [&](const BrokerInfo& broker) {
    return add_transactions_of(routes.to(broker), options.all, by_id);
  };
  if (auto done = routes.at_every_broker("list the transactions", attempt); !done) return done;
  const std::int64_t now_ms = wall_clock_ms();
  std::multimap<std::int64_t, const DescribedTransaction*, std::greater<>> oldest_first;
  for (const auto& [id, one] : by_id) oldest_first.emplace(open_ms(one, now_ms), &one);
  Table table({"transactional id", "state", "open for", "timeout", "producer", "partitions"});
  json::array all;
  for (const auto& [ms, one] : oldest_first) {
    std::map<std::string, std::vector<std::int32_t>> partitions;
    for (const auto& topic : one->topics) partitions[topic.topic] = topic.partitions;
    table.add({one->transactional_id, one->transaction_state,
               ms < 0 ? "-" : cli::duration_text(ms - ms % 1000),
               cli::duration_text(one->transaction_timeout_ms), std::to_string(one->producer_id),
               text_of(partitions)});
    all.push_back({{"transactional_id", one->transactional_id},
                   {"state", one->transaction_state},
                   {"open_ms", number_json(ms)},
                   {"timeout_ms", one->transaction_timeout_ms},
                   {"producer_id", one->producer_id},
                   {"partitions", partitions_json(partitions)}});
  }
  print_rows(io.out, options.json, all, table, options.all ? "no transactional ids" : "no open transactions");
  return {};
}

// InitProducerId acts like a restart of the producer: the coordinator aborts the open transaction and raises the epoch.
Outcome<void> abort_transaction(Io& io, Routes& routes, const TransactionOptions& options) {
  const std::string what = fmt::format("abort the transaction of '{}'", options.id);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  DescribedTransaction found;
  const auto look = [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes.to(coordinator).call(kafka::DescribeTransactionsRequest{{options.id}}, 0);
    if (!answer || answer->transaction_states.empty()) return std::nullopt;
    found = answer->transaction_states.front();
    return found.error_code;
  };
  if (auto done = routes.at_coordinator(CoordinatorOf::kTransaction, options.id, what, look); !done)
    return done;
  if (found.transaction_state != "Ongoing")
    return failed(ExitCode::kRefused,
                  fmt::format("cannot {}: its state is {}, not Ongoing", what, found.transaction_state));
  const auto fence = [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes.to(coordinator)
                            .call(kafka::InitProducerIdRequest{options.id, found.transaction_timeout_ms}, 2);
    return answer ? Answered(answer->error_code) : std::nullopt;
  };
  if (auto done = routes.at_coordinator(CoordinatorOf::kTransaction, options.id, what, fence); !done)
    return done;
  fmt::print(io.out, "aborted the transaction of {}; its producer is fenced and must restart\n", options.id);
  return {};
}

}  // namespace

void add_transaction_commands(Syntax kontiki) {
  const Syntax transaction = kontiki.family("transaction", "List and abort open transactions");
  const Syntax list =
      transaction.command("list", "List the open transactions, oldest first", "kontiki transaction list");
  auto& listing = runs_connected(list, list_transactions);
  list.boolean("--all", listing.all, "also list transactional ids without an open transaction");
  list.json(listing.json);

  const Syntax abort = transaction.command("abort", "Abort an open transaction and fence its producer",
                                           "kontiki transaction abort billing-1");
  abort.name("ID", runs_connected(abort, abort_transaction).id, "the transactional id").required();
  add_yes_flag(abort);
}

}  // namespace kontiki::client
