#include "kafka_client/transactions.h"

#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_transactions.h"

namespace kontiki::kafka_client {
namespace {

using Transactions = std::map<std::string, Transaction>;

Task<> add_transactions_at(Client& client, std::int32_t node, bool with_finished, Transactions& into) {
  const kafka::ListTransactionsRequest listing;
  const auto listed = co_await client.call(node, listing);
  co_await check(listed.error_code, "list the transactions");
  kafka::DescribeTransactionsRequest request;
  for (const auto& one : listed.transaction_states)
    if (with_finished || is_unfinished(one.transaction_state))
      request.transactional_ids.push_back(one.transactional_id);
  if (request.transactional_ids.empty()) co_return;
  const auto described = co_await client.call(node, request);
  for (const Transaction& one : described.transaction_states) {
    if (one.error_code == kafka::ErrorCode::kTransactionalIdNotFound) continue;  // expired meanwhile
    co_await check(one.error_code, "list the transactions");
    if (with_finished || is_unfinished(one.transaction_state)) into[one.transactional_id] = one;
  }
}

}  // namespace

bool is_unfinished(const std::string& state) {
  return state == "Ongoing" || state.starts_with("Prepare");
}

Task<Transactions> list_transactions(Client& client, bool with_finished) {
  auto step = [&]() -> Task<Transactions> {
    Transactions all;
    const auto brokers = co_await client.running_brokers();
    for (const std::int32_t node : brokers) co_await add_transactions_at(client, node, with_finished, all);
    co_return all;
  };
  co_return co_await client.insist(step);
}

Task<Transaction> describe_transaction(Client& client, const std::string& id) {
  kafka::DescribeTransactionsRequest request;
  request.transactional_ids.push_back(id);
  auto step = [&]() -> Task<Transaction> {
    const std::int32_t coordinator = co_await client.coordinator_of(id, CoordinatorOf::kTransaction);
    const auto response = co_await client.call(coordinator, request);
    const Transaction& found = *co_await only_entry(response.transaction_states);
    co_await client.check_needing(found.error_code, "describe the transaction",
                                  Need(AclOperation::kDescribe, "", id));
    co_return found;
  };
  co_return co_await client.insist(step);
}

Task<> fence_producer(Client& client, const Transaction& transaction) {
  const kafka::InitProducerIdRequest request{transaction.transactional_id,
                                             transaction.transaction_timeout_ms};
  co_await client.ask_coordinator(transaction.transactional_id, request, "abort the transaction",
                                  CoordinatorOf::kTransaction);
}

}  // namespace kontiki::kafka_client
