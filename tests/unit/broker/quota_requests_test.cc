// AlterClientQuotas, DescribeClientQuotas and DescribeClients.
#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_client_quotas.h"
#include "kafka/messages/describe_clients.h"
#include "quota_fixture.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class QuotaRequestsTest : public QuotaFixture {
 protected:
  using Filter = std::vector<kafka::DescribeClientQuotasRequest::Component>;

  // The first value of each quota that matches.
  std::vector<double> found(const Filter& filter, bool is_strict = false) {
    const auto response = world.client(0).call(kafka::DescribeClientQuotasRequest{filter, is_strict}, 1);
    std::vector<double> values;
    for (const auto& entry : response.entries.value()) values.push_back(entry.values.at(0).value);
    std::ranges::sort(values);
    return values;
  }
};

TEST_F(QuotaRequestsTest, FiltersMatchAsInKafkaAlsoAfterARestart) {
  using testing::ElementsAre;
  limit(metadata::kProducerBytes, 1, {{"user", "ann"}});
  limit(metadata::kProducerBytes, 2, {{"user", std::nullopt}});
  limit(metadata::kConsumerBytes, 3, {{"client-id", "app"}, {"user", "ann"}});
  limit(metadata::kRequestTime, 4.5, {{"client-id", "app"}});
  world.crash(0);
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(found({}), ElementsAre(1, 2, 3, 4.5));
  EXPECT_THAT(found({}, true), ElementsAre());
  EXPECT_THAT(found({{"user", 0, "ann"}}), ElementsAre(1, 3));
  EXPECT_THAT(found({{"user", 0, "ann"}}, true), ElementsAre(1));
  EXPECT_THAT(found({{"user", 1, std::nullopt}}), ElementsAre(2));
  EXPECT_THAT(found({{"user", 2, std::nullopt}}, true), ElementsAre(1, 2));
  EXPECT_THAT(found({{"ip", 2, std::nullopt}}), ElementsAre());
  const kafka::DescribeClientQuotasRequest twice{{{"user", 0, "a"}, {"user", 2, std::nullopt}}};
  EXPECT_EQ(world.client(0).call(twice, 0).error_code, kafka::ErrorCode::kInvalidRequest);
}

TEST_F(QuotaRequestsTest, EachEntryIsObeyedOrRefusedWithItsReason) {
  const kafka::AlterClientQuotasRequest::Operation rate{"producer_byte_rate", 7};
  const std::vector<std::pair<kafka::AlterClientQuotasRequest::Entry, std::string>> cases = {
      {{{{"user", "a"}}, {rate}}, ""},
      {{{{"ip", "10.0.0.1"}}, {{"connection_creation_rate", 0, true}}}, ""},
      {{{{"ip", "10.0.0.1"}}, {{"connection_creation_rate", 5}}}, "such as ip"},
      {{{{"user", "b"}}, {rate, {"controller_mutation_rate", 5}}}, "no quota \"controller_mutation_rate\""},
      {{{{"user", "c"}}, {{"consumer_byte_rate", 1.5}}}, "whole number above 0"},
      {{{{"user", "d"}}, {{"request_percentage", 0}}}, "number above 0"},
      {{{{"user", "e"}}, {rate, rate}}, "producer_byte_rate twice"},
      {{{{"user", ""}}, {rate}}, "names of 1 to"},
      {{{{"user", "f"}, {"user", "g"}}, {rate}}, "one user"},
      {{{}, {rate}}, "no user"},
      {{{{"user", "h"}}, {rate}}, "client id twice"},
      {{{{"user", "h"}}, {rate}}, "client id twice"}};
  kafka::AlterClientQuotasRequest request;
  for (const auto& one : cases) request.entries.push_back(one.first);
  for (const bool only_validates : {true, false}) {
    request.validate_only = only_validates;
    const auto response = world.client(0).call(request, 1);
    for (std::size_t i = 0; i < cases.size(); ++i) {
      const auto& entry = response.entries.at(i);
      EXPECT_EQ(entry.error_code,
                cases[i].second.empty() ? kafka::ErrorCode::kNone : kafka::ErrorCode::kInvalidRequest)
          << i;
      EXPECT_THAT(entry.error_message.value_or(""), testing::HasSubstr(cases[i].second));
    }
    world.sim().run_for(kSecond / 100);
    EXPECT_EQ(found({}), only_validates ? std::vector<double>() : std::vector<double>{7});
  }
}

TEST_F(QuotaRequestsTest, ClientsAreListedWithSoftwareRatesAndThrottling) {
  limit(metadata::kProducerBytes, kRate);
  TestClient first = world.client(0);
  TestClient second = world.client(0);
  for (TestClient* client : {&first, &second}) client->call(kafka::ApiVersionsRequest{"greedy", "1.2"}, 3);
  for (int i = 0; i < 100; ++i)
    for (TestClient* client : {&first, &second}) write(*client, kRate / 10);
  TestClient admin = world.client(0);
  const auto busiest = [&] { return admin.call(kafka::DescribeClientsRequest(), 0).clients.at(0); };
  auto shown = busiest();
  EXPECT_EQ(shown.client_id + " " + shown.software_name + " " + shown.software_version, "test greedy 1.2");
  EXPECT_EQ(shown.connections, 2);
  EXPECT_NEAR(shown.received_byte_rate, kRate, kRate / 20.0);
  EXPECT_NEAR(shown.request_rate, 10, 1);
  EXPECT_EQ(shown.producer_byte_rate, kRate);
  EXPECT_TRUE(shown.is_throttled);
  EXPECT_EQ(admin.call(kafka::DescribeClientsRequest{1}, 0).left_out, 1);

  world.sim().run_for(11 * kSecond);
  shown = admin.call(kafka::DescribeClientsRequest(), 0).clients.at(1);
  EXPECT_EQ(shown.software_name, "greedy");
  EXPECT_EQ(shown.received_byte_rate, 0);
  EXPECT_FALSE(shown.is_throttled);
  EXPECT_GT(shown.throttled_ms, 0);
}

}  // namespace
}  // namespace kontiki::broker
