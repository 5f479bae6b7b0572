// OffsetDelete (API key 47): forgets what a group has committed for partitions that none of its members
// reads.

#include "kafka/messages/offset_delete.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// The partitions of a request as the coordinator is asked for them: those that exist, each once. A name may
// be much larger than the number that it is repeated for.
struct AskedOffsetDelete {
  group::DeleteOffsetsRequest request;
  std::vector<std::optional<std::size_t>>
      places;  // of each partition of the request, in the coordinator's answer
};

AskedOffsetDelete ask_for(const metadata::Cluster& cluster, const kafka::OffsetDeleteRequest& request) {
  AskedOffsetDelete asked{.request = {.group = request.group_id, .partitions = {}}, .places = {}};
  std::map<const metadata::PartitionInfo*, std::size_t> known;
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions) {
      const auto* info = cluster.partition(topic.name, partition.partition_index);
      if (info == nullptr) {
        asked.places.emplace_back();
        continue;
      }
      const auto [place, is_new] = known.try_emplace(info, asked.request.partitions.size());
      if (is_new) asked.request.partitions.push_back({topic.name, partition.partition_index});
      asked.places.emplace_back(place->second);
    }
  return asked;
}

}  // namespace

void handle(const RequestContext& context, kafka::OffsetDeleteRequest request,
            Respond<kafka::OffsetDeleteResponse> respond) {
  ShardContext& shard = context.shard;
  AskedOffsetDelete asked = ask_for(shard.cluster(), request);
  ask_coordinator(shard, request.group_id, std::move(asked.request),
                  [&shard, topics = std::move(request.topics), places = std::move(asked.places),
                   respond = std::move(respond)](const group::ListAnswer& answer) mutable {
                    kafka::OffsetDeleteResponse response;
                    response.error_code = code_of(answer.error);
                    shard.count_error(response.error_code);
                    if (answer.error != group::Error::kNone) return respond(response);
                    auto place = places.begin();
                    for (auto& topic : topics) {
                      auto& shown = response.topics.emplace_back();
                      shown.name = std::move(topic.name);
                      for (const auto& partition : topic.partitions) {
                        const auto part = *place++;
                        const auto error =
                            part ? code_of(answer, *part) : ErrorCode::kUnknownTopicOrPartition;
                        shard.count_error(error);
                        shown.partitions.push_back({partition.partition_index, error});
                      }
                    }
                    respond(response);
                  });
}

}  // namespace kontiki::broker
