// A receipt comes back from its text, and no other text is a receipt.
#include "kafka_client/taking/receipt.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(Receipt, ComesBackFromItsText) {
  for (const Receipt& receipt : {Receipt{"http-1f", 3, 40, 2, false}, Receipt{"work-1f~a", 0, 0, 1}})
    EXPECT_EQ(Receipt::parse(receipt.text()), receipt);
}

TEST(Receipt, HasTheFieldsOfItsTakeInEitherForm) {
  const TakeFields fields{{Taker::Kind::kHttp, true, true, "a-b.c"}, QueueMarks{0xabc, 0xdef}};
  const Receipt encoded = new_take("1f", fields, false).for_job(3, 40, 2);
  const Receipt stated = new_take("1f", fields, true).for_job(3, 40, 2);
  EXPECT_EQ(encoded.text(), "http-s1fn000abc-000000000def~a-b~dc.3.40.2");
  EXPECT_EQ(stated.text(), "http-1f.3.40.2.http-sn000abc-000000000def~a-b~dc");
  for (const Receipt& receipt : {encoded, stated}) {
    EXPECT_EQ(Receipt::parse(receipt.text()), receipt);
    EXPECT_EQ(receipt.marks(), fields.marks);
  }
  EXPECT_EQ(encoded.sent_taker(), kafka::SentTaker()) << "a cluster at level 12 takes its verdict";
  EXPECT_EQ(stated.sent_taker(), (kafka::SentTaker{1, true, true, "a-b.c"}));
}

TEST(Receipt, AMalformedTextIsRefused) {
  for (const char* text :
       {"", "http-1f", "http-1f.3", "http-1f.3.40", "http-1f.3.40.0", "http-1f.3.-1.2", "http-1f.3.40.2x",
        "http-1f.3.40.2.1", "http-1f.3.40.70000", "http-1f.03.40.2", "java-1f.3.40.2", "http-1/f.3.40.2"})
    EXPECT_FALSE(Receipt::parse(text)) << text;
}

}  // namespace
}  // namespace kontiki::kafka_client
