// A receipt comes back from its text, and no other text is a receipt.
#include "kafka_client/taking/receipt.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(Receipt, ComesBackFromItsText) {
  for (const Receipt& receipt : {Receipt{"http-1f", 3, 40, 2, false}, Receipt{"work-1f~a", 0, 0, 1}})
    EXPECT_EQ(Receipt::parse(receipt.text()), receipt);
}

TEST(Receipt, AMalformedTextIsRefused) {
  for (const char* text :
       {"", "http-1f", "http-1f.3", "http-1f.3.40", "http-1f.3.40.0", "http-1f.3.-1.2", "http-1f.3.40.2x",
        "http-1f.3.40.2.1", "http-1f.3.40.70000", "http-1f.03.40.2", "java-1f.3.40.2", "http-1/f.3.40.2"})
    EXPECT_FALSE(Receipt::parse(text)) << text;
}

}  // namespace
}  // namespace kontiki::kafka_client
