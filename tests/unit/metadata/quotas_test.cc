// The quotas in the metadata, and their precedence.
#include "metadata/security/quotas.h"

#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

#include <limits>

namespace kontiki::metadata {
namespace {

class StoredQuotasTest : public testing::Test, public Built {
 protected:
  Error set(const QuotaEntity& entity, const QuotaValues& values) {
    return error_of(SetQuotas{{{entity, values}}});
  }
};

TEST_F(StoredQuotasTest, ValuesChangeOneByOneAndOutlastASnapshot) {
  const QuotaEntity ann{"ann", ""};
  EXPECT_EQ(set(ann, {1000}), Error::kInvalidRequest) << "below the level";
  apply(RaiseLevel{kLevelOfQuotas});
  EXPECT_EQ(set(ann, {1000, 2000}), Error::kNone);
  EXPECT_EQ(set(ann, {SetQuotas::kRemove, std::nullopt, 0.5}), Error::kNone);
  EXPECT_EQ(cluster.quotas(), (Quotas{{ann, {std::nullopt, 2000, 0.5}}}));
  EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), 9);
  Cluster restored;
  ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
  EXPECT_TRUE(restored == cluster);

  EXPECT_EQ(set(ann, {SetQuotas::kRemove, SetQuotas::kRemove, SetQuotas::kRemove}), Error::kNone);
  EXPECT_TRUE(cluster.quotas().empty());
}

TEST_F(StoredQuotasTest, ValuesAndTheirNumberHaveBounds) {
  apply(RaiseLevel{kLevelOfQuotas});
  for (const double value :
       {-1.0, 0.5, std::numeric_limits<double>::infinity(), std::numeric_limits<double>::quiet_NaN()})
    EXPECT_EQ(set({"ann"}, {value}), Error::kInvalidRequest) << value;
  EXPECT_EQ(set({}, {1}), Error::kInvalidRequest);
  SetQuotas many;
  for (std::size_t i = 0; i < kQuotasMax; ++i) many.changes[{std::to_string(i)}] = {1};
  EXPECT_EQ(error_of(many), Error::kNone);
  EXPECT_EQ(set({"ann"}, {1}), Error::kLimit);
  EXPECT_EQ(set({"7"}, {2}), Error::kNone);
}

TEST(QuotaPrecedence, IsKafkasForEachKindByItself) {
  const std::vector<QuotaEntity> order = {{"ann", "app"},        {"ann", ""},       {"ann"},
                                          {"", "app"},           {"", ""},          {""},
                                          {std::nullopt, "app"}, {std::nullopt, ""}};
  Quotas quotas{{{"bob", "app"}, {1, 1}}, {{"ann", "other"}, {1, 1}}};
  for (const QuotaEntity& entity : order) quotas[entity] = {1};
  quotas[order.back()][kConsumerBytes] = 1;
  for (const QuotaEntity& entity : order) {
    EXPECT_EQ(find_quota(quotas, kProducerBytes, "ann", "app")->first, entity);
    EXPECT_EQ(find_quota(quotas, kConsumerBytes, "ann", "app")->first, order.back());
    quotas.erase(entity);
  }
  EXPECT_EQ(find_quota(quotas, kProducerBytes, "ann", "app"), nullptr);
}

}  // namespace
}  // namespace kontiki::metadata
