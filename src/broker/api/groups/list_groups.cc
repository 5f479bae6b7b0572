// ListGroups (API key 16): the consumer groups that this broker coordinates. Clients ask every broker.

#include "kafka/messages/list_groups.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

// Who assigns: a member, or the coordinator; or the kind of group.
constexpr std::string_view kClassic = "classic";
constexpr std::string_view kConsumer = "consumer";
constexpr std::string_view kShare = "share";

bool same_word(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return lower(x) == lower(y);
  });
}

std::string_view type_of(const group::GroupListing& listing) {
  if (listing.protocol_type == group::kShareProtocolType) return kShare;
  return listing.is_of_consumers ? kConsumer : kClassic;
}

bool is_among(const std::vector<std::string>& words, std::string_view word) {
  return std::ranges::any_of(words, [&](const std::string& one) { return same_word(one, word); });
}

struct ListGroupsQuery {
  LogId coordinator;
  std::vector<group::State> states;  // empty: all
  group::Error error = group::Error::kNone;
  std::vector<group::GroupListing> groups;
};

void look(const CoordinatorHost* host, group::Error error, ListGroupsQuery& query) {
  query.error = error;
  // It is another broker's now, which is asked as well.
  if (error == group::Error::kNotCoordinator) query.error = group::Error::kNone;
  if (error != group::Error::kNone) return;
  auto listed = host->coordinator().list(query.states);
  if (listed)
    query.groups = std::move(*listed);
  else
    query.error = listed.error();
}

std::vector<group::State> known_states(const std::vector<std::string>& names) {
  using group::State;
  std::vector<State> known;
  for (const State state : {State::kEmpty, State::kPreparingRebalance, State::kCompletingRebalance,
                            State::kStable, State::kDead, State::kReconciling})
    if (is_among(names, group::to_string(state))) known.push_back(state);
  return known;
}

// `types`: that are asked for; none: all.
void answer(ShardContext& shard, const std::vector<ListGroupsQuery>& queries,
            const std::vector<std::string>& types, Respond<kafka::ListGroupsResponse>& respond) {
  kafka::ListGroupsResponse response;
  for (const ListGroupsQuery& query : queries) {
    if (query.error != group::Error::kNone) response.error_code = code_of(query.error);
    for (const auto& listing : query.groups) {
      if (!types.empty() && !is_among(types, type_of(listing))) continue;
      auto& shown = response.groups.emplace_back();
      shown.group_id = listing.group;
      shown.protocol_type = listing.protocol_type;
      shown.group_state = group::to_string(listing.state);
      shown.group_type = type_of(listing);
    }
  }
  if (response.error_code != kafka::ErrorCode::kNone) response.groups.clear();
  shard.count_error(response.error_code);
  respond(response);
}

}  // namespace

void handle(const RequestContext& context, kafka::ListGroupsRequest request,
            Respond<kafka::ListGroupsResponse> respond) {
  ShardContext& shard = context.shard;
  auto states = known_states(request.states_filter);
  const bool is_other_state = !request.states_filter.empty() && states.empty();
  if (is_other_state) return respond(kafka::ListGroupsResponse{});
  std::vector<ListGroupsQuery> queries;
  if (const metadata::Topic* topic = shard.cluster().topic(metadata::kGroupsTopic))
    for (const auto& partition : topic->partitions)
      queries.push_back({.coordinator = partition.log_id, .states = states, .groups = {}});
  query_coordinators<ListGroupsQuery>(
      shard, std::move(queries), &look,
      [&shard, types = std::move(request.types_filter), respond = std::move(respond)](
          std::vector<ListGroupsQuery> done) mutable { answer(shard, done, types, respond); });
}

}  // namespace kontiki::broker
