// Which names of new topics count as slips for the name of a queue.

#include "kafka_client/jobs/misspelled_queue.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(MisspelledQueue, ASmallSlipOfLettersCaseOrSeparatorsCounts) {
  for (const char* typed : {"invoice", "invoces", "invioces", "Invoices", "in-voices", "invoice2"})
    EXPECT_TRUE(is_slip_for(typed, "invoices")) << typed;
  for (const char* typed : {"job", "jbos", "jobss", "JOBS"}) EXPECT_TRUE(is_slip_for(typed, "jobs")) << typed;
  EXPECT_TRUE(is_slip_for("send_mail-2", "send-mail-2"));
}

TEST(MisspelledQueue, OtherNumbersAndOtherWordsDoNot) {
  for (const char* typed : {"jobs2", "jobs-2", "logs", "dlq.jobs", "jobs-old", ""})
    EXPECT_FALSE(is_slip_for(typed, "jobs")) << typed;
  EXPECT_FALSE(is_slip_for("shard-1-12", "shard-11-2"));
  EXPECT_FALSE(is_slip_for("t", "q"));
}

}  // namespace
}  // namespace kontiki::kafka_client
