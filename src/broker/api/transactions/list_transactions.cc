// ListTransactions (API key 66): the transactional ids that this broker coordinates. Clients ask every
// broker.

#include "kafka/messages/list_transactions.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <algorithm>
#include <array>
#include <memory>
#include <re2/re2.h>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using transaction::State;
using ListedTransaction = kafka::ListTransactionsResponse::Transaction;

constexpr std::array kStates = {State::kEmpty,        State::kOngoing,        State::kPrepareCommit,
                                State::kPrepareAbort, State::kCompleteCommit, State::kCompleteAbort};

bool is_state(const std::string& name) {
  return std::ranges::any_of(kStates, [&](State state) { return name == to_string(state); });
}

struct ListTransactionsQuery {
  LogId coordinator;
  std::shared_ptr<const kafka::ListTransactionsRequest> request;
  std::shared_ptr<const re2::RE2> pattern;  // of the ids; null: any
  std::int64_t wall_ms = 0;
  transaction::Error error = transaction::Error::kNone;
  std::vector<ListedTransaction> found;
};

template <class T>
bool passes(const std::vector<T>& filter, const T& value) {
  return filter.empty() || std::ranges::find(filter, value) != filter.end();
}

// A pattern that needs more memory is refused like one that does not parse.
std::shared_ptr<const re2::RE2> compile_pattern(const std::string& text) {
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_max_mem(1 << 20);
  return std::make_shared<const re2::RE2>(text, options);
}

void look(const TransactionHost* host, transaction::Error error, ListTransactionsQuery& query) {
  query.error = error;
  // It is another broker's now, which is asked as well.
  if (error == transaction::Error::kNotCoordinator) query.error = transaction::Error::kNone;
  if (error != transaction::Error::kNone) return;
  host->for_each([&query](const std::string& id, const transaction::Transaction& known) {
    const bool is_open = known.state == State::kOngoing || is_decided(known.state);
    const std::int64_t least_ms = query.request->duration_filter;
    if (!passes(query.request->state_filters, std::string(to_string(known.state)))) return;
    if (!passes(query.request->producer_id_filters, known.producer.value)) return;
    if (least_ms >= 0 && (!is_open || query.wall_ms - known.begin_ms <= least_ms)) return;
    if (query.pattern != nullptr && !re2::RE2::FullMatch(id, *query.pattern)) return;
    query.found.push_back({id, known.producer.value, to_string(known.state)});
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::ListTransactionsRequest request,
            Respond<kafka::ListTransactionsResponse> respond) {
  ShardContext& shard = context.shard;
  kafka::ListTransactionsResponse response;
  for (const std::string& name : request.state_filters)
    if (!is_state(name)) response.unknown_state_filters.push_back(name);
  std::shared_ptr<const re2::RE2> pattern;
  if (!request.transactional_id_pattern.value_or("").empty())
    pattern = compile_pattern(*request.transactional_id_pattern);
  if (pattern != nullptr && !pattern->ok()) {
    response.error_code = kafka::ErrorCode::kInvalidRegularExpression;
    shard.count_error(response.error_code);
    return respond(response);
  }
  const auto shared = std::make_shared<const kafka::ListTransactionsRequest>(std::move(request));
  std::vector<ListTransactionsQuery> queries;
  if (const metadata::Topic* topic = shard.cluster().topic(metadata::kTransactionsTopic))
    for (const auto& partition : topic->partitions)
      queries.push_back({.coordinator = partition.log_id,
                         .request = shared,
                         .pattern = pattern,
                         .wall_ms = shard.clock().wall_ms(),
                         .found = {}});
  query_coordinators<ListTransactionsQuery, TransactionHost>(
      shard, std::move(queries), &look,
      [&shard, response = std::move(response),
       respond = std::move(respond)](std::vector<ListTransactionsQuery> done) mutable {
        for (ListTransactionsQuery& query : done) {
          if (query.error != transaction::Error::kNone) response.error_code = code_of(query.error);
          std::ranges::move(query.found, std::back_inserter(response.transaction_states));
        }
        if (response.error_code != kafka::ErrorCode::kNone) response.transaction_states.clear();
        shard.count_error(response.error_code);
        respond(response);
      });
}

}  // namespace kontiki::broker
