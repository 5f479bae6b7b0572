#include "mirror/source_offers.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::mirror {
namespace {

Outcome<SourceOffers> offers_on(const kafka_client::Link& link) {
  using kafka::ApiKey;
  const auto lacks = [](ApiKey key, const char* result) {
    return fmt::format("The source does not offer the request {} as Kafka 0.11 has it, so {}.",
                       kafka::to_string(key), result);
  };
  for (const ApiKey key : {ApiKey::kFetch, ApiKey::kListOffsets})
    if (!link.version_of(key))
      return refuse(Code::kConflict, lacks(key, "nothing can be copied. Upgrade the source"));
  SourceOffers offers{.has_settings = link.version_of(ApiKey::kDescribeConfigs).has_value()};
  if (!offers.has_settings)
    offers.notes.push_back(
        lacks(ApiKey::kDescribeConfigs,
              "the copies keep all messages. Set their retention and cleanup.policy after the promotion"));
  for (const ApiKey key : {ApiKey::kListGroups, ApiKey::kFindCoordinator, ApiKey::kOffsetFetch})
    if (!link.version_of(key)) offers.notes.push_back(lacks(key, "the offsets of groups are not copied"));
  return offers;
}

}  // namespace

Task<SourceOffers> offers_of(Client& source) {
  auto link = co_await source.take_link(source.home());
  Outcome<SourceOffers> offers = offers_on(*link);
  source.give_back(std::move(link));
  co_return co_await std::move(offers);
}

}  // namespace kontiki::mirror
