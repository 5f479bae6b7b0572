#include "metadata/lineage.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(Lineage, OnlyLaterRecoveriesOfTheSameClusterCount) {
  Prng prng(1);
  const auto recovered = [&](const Uuid& former) { return recovered_cluster_id(former, Uuid::random(prng)); };
  const Uuid first = Uuid::random(prng);
  const Uuid second = recovered(first);
  const Uuid third = recovered(second);
  EXPECT_TRUE(is_recovered_from(second.text(), first.text()));
  EXPECT_TRUE(is_recovered_from(third.text(), first.text()));
  EXPECT_FALSE(is_recovered_from(second.text(), third.text()));
  EXPECT_FALSE(is_recovered_from(recovered(first).text(), second.text()));
  EXPECT_FALSE(is_recovered_from(third.text(), Uuid::random(prng).text()));
  EXPECT_FALSE(is_recovered_from("production-cluster-02A", "production-cluster-01A"));
}

}  // namespace
}  // namespace kontiki::metadata
