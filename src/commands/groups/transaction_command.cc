// `kontiki transaction`: lists open transactions and aborts one.
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/groups/group_command.h"
#include "commands/terminal/shared.h"
#include "kafka_client/transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct TransactionOptions {
  std::string id;
  bool all = false;
  bool json = false;
};

// -1 if it is not open.
std::int64_t open_ms(const kafka_client::Transaction& transaction, std::int64_t now_ms) {
  if (!kafka_client::is_unfinished(transaction.transaction_state) ||
      transaction.transaction_start_time_ms < 0)
    return -1;
  return std::max<std::int64_t>(0, now_ms - transaction.transaction_start_time_ms);
}

Outcome<void> list_transactions(Io& io, Session& session, const TransactionOptions& options) {
  const auto by_id =
      session.run(kafka_client::list_transactions(session.client(), options.all), "list the transactions");
  if (!by_id) return unexpected(by_id.error());
  const std::int64_t now_ms = wall_clock_ms();
  std::multimap<std::int64_t, const kafka_client::Transaction*, std::greater<>> oldest_first;
  for (const auto& [id, one] : *by_id) oldest_first.emplace(open_ms(one, now_ms), &one);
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

Outcome<void> abort_transaction(Io& io, Session& session, const TransactionOptions& options) {
  const std::string what = fmt::format("abort the transaction of '{}'", options.id);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto found = session.run(kafka_client::describe_transaction(session.client(), options.id), what);
  if (!found) return unexpected(found.error());
  if (found->transaction_state != "Ongoing")
    return failed(ExitCode::kRefused,
                  fmt::format("cannot {}: its state is {}, not Ongoing", what, found->transaction_state));
  if (auto fenced = session.run(kafka_client::fence_producer(session.client(), *found), what); !fenced)
    return fenced;
  fmt::print(io.out, "aborted the transaction of {}; its producer is fenced and must restart\n",
             printable(options.id));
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

}  // namespace kontiki::commands
