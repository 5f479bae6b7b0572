// A client refuses a Kontiki below the lowest level when it connects, and takes no Kontiki for Kafka.
#include "env/pipe.h"
#include "kafka/frame.h"
#include "kafka/header.h"
#include "kafka_client/client.h"
#include "kafka_client/network_dialer.h"
#include "metadata/levels.h"
#include "sim/simulation.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <memory>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

using kafka::ApiKey;
using kafka::ApiVersionsResponse;
using testing::AllOf;
using testing::Each;
using testing::HasSubstr;

ApiVersionsResponse listing_of(const ServedVersions& served) {
  ApiVersionsResponse response;
  for (const auto& [key, range] : served)
    response.api_keys.push_back({static_cast<std::int16_t>(key), range.min, range.max});
  return response;
}

// Every release answers so at this level.
ApiVersionsResponse listing_of_kontiki(std::uint32_t level) {
  const bool has_topic_ids = level >= 5;
  ApiVersionsResponse response = listing_of(
      {{ApiKey::kFetch, has_topic_ids ? kafka::VersionRange{4, 18} : kafka::VersionRange{4, 12}},
       {ApiKey::kListOffsets, {1, 11}},
       {ApiKey::kMetadata, {0, 12}},
       {ApiKey::kOffsetCommit, has_topic_ids ? kafka::VersionRange{1, 10} : kafka::VersionRange{1, 9}},
       {ApiKey::kApiVersions, {0, 4}}});
  if (level >= 1) {
    response.finalized_features.push_back({"share.version", 2, 2});
    response.finalized_features_epoch = level;
  }
  if (level >= 2) response.finalized_features.push_back({kafka::kOwnApisFeature, 1, 1});
  return response;
}

// It has one broker, which answers ApiVersions and nothing else.
class ListingNetwork : public env::Network {
 public:
  explicit ListingNetwork(ApiVersionsResponse its_listing) : listing(std::move(its_listing)) {}

  Result<std::unique_ptr<env::Listener>, env::NetworkError> listen(const env::Address&,
                                                                   std::vector<env::Executor*>,
                                                                   Accept) override {
    return unexpected(env::NetworkError::kDenied);
  }
  void connect(const env::Address&, env::Executor& executor, std::int64_t,
               std::move_only_function<void(Result<std::unique_ptr<env::Connection>, env::NetworkError>)>
                   done) override {
    auto ends = env::pipe(executor, executor);
    serve(*accepted.emplace_back(std::move(ends.second)));
    executor.post([done = std::move(done), end = std::move(ends.first)]() mutable { done(std::move(end)); });
  }

  ApiVersionsResponse listing;
  std::vector<ApiKey> asked;
  std::vector<std::unique_ptr<env::Connection>> accepted;

 private:
  void serve(env::Connection& end) {
    end.read_exactly(kafka::kFrameSizeBytes, [this, &end](auto size) {
      if (!size) return;
      end.read_exactly(kafka::frame_size(size->bytes()).value(), [this, &end](auto frame) {
        Slice body;
        const kafka::RequestHeader header = kafka::parse_header(frame.value(), body).value();
        asked.push_back(header.api_key);
        if (header.api_key == ApiKey::kApiVersions)
          end.send(kafka::encode_response(header.correlation_id, listing, header.api_version));
        serve(end);
      });
    });
  }
};

struct ClientOfListing {
  explicit ClientOfListing(ApiVersionsResponse listing) : network(std::move(listing)) {}

  template <class T>
  Outcome<T> outcome_of(const Task<T>& task) {
    world.run_for(kSecondUs);
    if (!task.is_done()) return refuse(Code::kUnavailable, "The task still runs.");
    return task.outcome();
  }

  sim::Simulation world{1};
  sim::SimNode& node = world.add_node("n");
  const Loop loop{node.executor(0), node.clock()};
  ListingNetwork network;
  Budget answers{loop, 0};
  Client client{loop,
                std::make_unique<NetworkDialer>(loop, network,
                                                NetworkDialer::Options{.first = parse_brokers("old:9092")}),
                answers};
};

TEST(OldCluster, IsRefusedAtOnceAndGetsNoOtherRequest) {
  for (std::uint32_t level = 0; level < metadata::kLevelMin; ++level) {
    ClientOfListing old(listing_of_kontiki(level));
    auto step = [&] { return old.client.all_topics(); };
    const auto topics = old.outcome_of(old.client.insist(step));
    ASSERT_FALSE(topics) << level;
    EXPECT_THAT(topics.error().message,
                AllOf(HasSubstr(fmt::format("old:9092 has feature level {},", level)),
                      HasSubstr("Upgrade all brokers"), HasSubstr("commands of its own version")));
    EXPECT_FALSE(topics.error().passes());
    EXPECT_EQ(old.network.accepted.size(), 1u);
    EXPECT_THAT(old.network.asked, Each(ApiKey::kApiVersions));
  }
}

TEST(OldCluster, IsServedAfterItsUpgrade) {
  ClientOfListing cluster(listing_of_kontiki(metadata::kLevelMin - 1));
  EXPECT_FALSE(cluster.outcome_of(cluster.client.is_kontiki()));
  for (const std::uint32_t level : {metadata::kLevelMin, metadata::kLevelMax, metadata::kLevelMax + 1}) {
    cluster.network.listing = listing_of_kontiki(level);
    EXPECT_TRUE(cluster.outcome_of(cluster.client.is_kontiki()).value_or(false));
    EXPECT_EQ(cluster.outcome_of(cluster.client.feature_level()).value_or(0), level);
  }
}

// The epoch of Kafka's features is an offset in its metadata, which may be small.
TEST(OldCluster, KafkaIsNone) {
  const ServedVersions kafka_3{{ApiKey::kFetch, {0, 12}},
                               {ApiKey::kListOffsets, {0, 7}},
                               {ApiKey::kOffsetCommit, {0, 8}},
                               {ApiKey::kApiVersions, {0, 3}}};
  const ServedVersions kafka_4{{ApiKey::kFetch, {4, 18}},
                               {ApiKey::kListOffsets, {1, 11}},
                               {ApiKey::kOffsetCommit, {2, 10}},
                               {ApiKey::kApiVersions, {0, 4}}};
  const ServedVersions without_features{{ApiKey::kApiVersions, {0, 2}}};
  for (const ServedVersions& served : {kafka_3, kafka_4, without_features}) {
    ClientOfListing other(listing_of(served));
    other.network.listing.finalized_features = {{"share.version", 1, 1}};
    other.network.listing.finalized_features_epoch = 5;
    EXPECT_FALSE(other.outcome_of(other.client.is_kontiki()).value_or(true));
    const Outcome<> required = other.outcome_of(other.client.require_kontiki("use mirrors"));
    ASSERT_FALSE(required);
    EXPECT_THAT(required.error().message, HasSubstr("this cluster is not Kontiki"));
  }
}

}  // namespace
}  // namespace kontiki::kafka_client
