#include "sim/check/service.h"

#include <gtest/gtest.h>

namespace kontiki::sim {
namespace {

TEST(Service, OnePartitionThatIsSilentAtOneReadyBrokerBreaksThePromise) {
  Service service(10);
  for (const char* entry : {"n0", "n1"})
    for (const char* partition : {"t-0", "t-1"}) service.served(entry, partition, 0);
  service.served("n0", "t-0", 8);
  service.served("n0", "t-1", 8);
  service.served("n1", "t-0", 8);
  EXPECT_EQ(service.check(10), "");
  EXPECT_NE(service.check(11).find("t-1 has acknowledged nothing by way of n1"), std::string::npos);
}

TEST(Service, ABrokerIsExcusedOnlyWhileItIsNotReady) {
  Service service(10);
  service.served("n0", "t-0", 0);
  service.not_ready("n1", 9);
  EXPECT_NE(service.check(11), "") << "another broker's word is no excuse";
  service.not_ready("n0", 9);
  EXPECT_EQ(service.check(19), "");
  EXPECT_NE(service.check(20), "");
}

}  // namespace
}  // namespace kontiki::sim
