// DescribeTransactions (API key 65): what is known of transactional ids.

#include "kafka/messages/describe_transactions.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using ShownTransaction = kafka::DescribeTransactionsResponse::Transaction;

struct DescribeTransactionsQuery {
  LogId coordinator;
  std::size_t place = 0;  // in the answer
  std::string id;
  ErrorCode error = ErrorCode::kNone;
  transaction::Transaction found;
};

void look(const TransactionHost* host, transaction::Error error, DescribeTransactionsQuery& query) {
  query.error = code_of(error);
  if (error != transaction::Error::kNone) return;
  const transaction::Transaction* found = host->find(query.id);
  if (found == nullptr)
    query.error = ErrorCode::kTransactionalIdNotFound;
  else
    query.found = *found;
}

ShownTransaction show(const metadata::Cluster& cluster, const DescribeTransactionsQuery& query) {
  ShownTransaction shown;
  shown.transactional_id = query.id;
  shown.error_code = query.error;
  if (query.error != ErrorCode::kNone) return shown;
  shown.transaction_state = to_string(query.found.state);
  shown.transaction_timeout_ms = query.found.timeout_ms;
  shown.transaction_start_time_ms = query.found.begin_ms;
  shown.producer_id = query.found.producer.value;
  shown.producer_epoch = query.found.epoch;
  std::map<std::string, std::vector<std::int32_t>> topics;
  for (const LogId log_id : query.found.participants)
    if (const auto ref = cluster.partition(log_id)) topics[ref->topic->name].push_back(ref->partition);
  for (auto& [name, partitions] : topics) shown.topics.push_back({name, std::move(partitions)});
  return shown;
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeTransactionsRequest request,
            Respond<kafka::DescribeTransactionsResponse> respond) {
  ShardContext& shard = context.shard;
  // Each once, however often it is named.
  std::set<std::string> seen;
  std::erase_if(request.transactional_ids, [&](const std::string& id) { return !seen.insert(id).second; });
  std::vector<DescribeTransactionsQuery> queries;
  kafka::DescribeTransactionsResponse response;
  for (std::string& id : request.transactional_ids) {
    auto& shown = response.transaction_states.emplace_back();
    shown.transactional_id = id;
    shown.error_code = ErrorCode::kTransactionalIdNotFound;  // as long as there are no coordinators
    if (const auto coordinator = coordinator_of(shard.cluster(), id, metadata::kTransactionsTopic))
      queries.push_back({.coordinator = *coordinator,
                         .place = response.transaction_states.size() - 1,
                         .id = std::move(id),
                         .found = {}});
  }
  query_coordinators<DescribeTransactionsQuery, TransactionHost>(
      shard, std::move(queries), &look,
      [&shard, response = std::move(response),
       respond = std::move(respond)](const std::vector<DescribeTransactionsQuery>& done) mutable {
        for (const DescribeTransactionsQuery& query : done)
          response.transaction_states[query.place] = show(shard.cluster(), query);
        for (const ShownTransaction& shown : response.transaction_states) shard.count_error(shown.error_code);
        respond(response);
      });
}

}  // namespace kontiki::broker
