// Errors of one cause are counted and chosen together, and errors of different causes are not.

#include "base/utf8.h"
#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/error_pattern.h"
#include "kafka_client/jobs/text_filter.h"
#include "kafka_client/jobs/traces.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(ErrorGroups, ChangingPartsBecomeStars) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"status 503 from /invoices/5001/pay", "status 503 from /invoices/*/pay"},
      {"connect ECONNREFUSED 10.0.3.17:5432", "connect ECONNREFUSED *"},
      {"dial tcp [2001:db8::beef]:443: i/o timeout", "dial tcp [*]:*: i/o timeout"},
      {"no order 550e8400-e29b-41d4-a716-446655440000", "no order *"},
      {"expired at 2030-01-31T09:30:00.123+01:00", "expired at *"},
      {"retry after Thu, 31 Jan 2030 09:30:00 GMT", "retry after * GMT"},
      {"mailbox <ann.lee7+x@example.org> is full", "mailbox <*> is full"},
      {"No such customer: 'cus_NffrFeUfNV'", "No such customer: '*'"},
      {"HTTPError: 429 Client Error for url: /find?q=shoes", "HTTPError: 429 Client Error for url: /find?*"},
      {"S3Error: [Errno 111] after 503 ms", "S3Error: [Errno 111] after * ms"},
      {"bank answered 402 for order 1235", "bank answered 402 for order *"},
      {"550 5.1.1 <a@example.org>: rejected", "550 * <*>: rejected"},
      {"503 from mail API for 17", "503 from mail API for *"},
      {"417: timeout", "*: timeout"},
      {"417 - timeout", "* - timeout"},
      {"417", "*"},
      {"503 rows are missing", "* rows are missing"},
      {"123 from the list is unknown", "* from the list is unknown"},
      {"(451, b'4.3.0 Try later')", "(451, b'* Try later')"},
      {"SQLSTATE 40P01 in tx 7", "SQLSTATE 40P01 in tx *"},
      {"Error 1213 in tx 5", "Error 1213 in tx *"},
      {"error: 1213 is unknown", "error: * is unknown"},
      {"找不到客户42的地址", "找不到客户*的地址"},
      {"KeyError: 'email' ", "KeyError: 'email'"}};
  for (const auto& [error, pattern] : cases) {
    EXPECT_EQ(error_pattern(error), pattern);
    EXPECT_TRUE(TextFilter{.error_like = pattern}.takes_error(error)) << error;
  }
  const TextFilter by_example{.error_like = "status 503 for 17"};
  EXPECT_TRUE(by_example.takes_error("status 503 for 4711"));
  EXPECT_FALSE(by_example.takes_error("status 404 for 17"));
}

TEST(ErrorGroups, TheCutOfALongErrorMakesNoGroup) {
  const std::string rest(200, 'x');
  EXPECT_EQ(error_pattern(("job 7 " + rest).substr(0, 200)),
            error_pattern(("job 70001 " + rest).substr(0, 200)));
}

TEST(ErrorGroups, TheRootCauseOfALongLineStaysAndMakesTheGroup) {
  const auto error = [](int id, const char* cause) {
    return short_error_line(
        "HTTPSConnectionPool(host='api.bank.example', port=443): Max retries exceeded with url: /v1/pay/" +
        std::to_string(id) +
        " (Caused by NewConnectionError('<urllib3.connection.HTTPSConnection object at 0x7f3a2c1d9e50>: "
        "Failed to establish a new connection: " +
        cause + "'))");
  };
  const std::string refused = error(17, "[Errno 111] Connection refused");
  EXPECT_EQ(refused.size(), kErrorLineBytesMax);
  EXPECT_TRUE(error_pattern(refused).ends_with("* [Errno 111] Connection refused'))"))
      << error_pattern(refused);
  EXPECT_EQ(error_pattern(refused), error_pattern(error(1712345, "[Errno 111] Connection refused")));
  EXPECT_NE(error_pattern(refused), error_pattern(error(17, "[Errno -2] Name or service not known")));
  EXPECT_TRUE(TextFilter{.error_like = error_pattern(refused)}.takes_error(refused));
  std::string wide;
  for (int i = 0; i < 99; ++i) wide += "客";
  EXPECT_TRUE(is_utf8(short_error_line(wide)));
}

TEST(ErrorGroups, AFrequentErrorShowsBehindManyRareOnes) {
  ErrorCounts counts(ErrorCounts::By::kError);
  for (std::size_t n = 0; n < 2 * ErrorCounts::kRowsMax; ++n) {
    counts.add(std::to_string(n), 1);
    if (n >= ErrorCounts::kRowsMax && n % 100 == 0) counts.add("outage", 1);
  }
  EXPECT_EQ(counts.most_frequent(1).at(0).text, "outage");
  EXPECT_EQ(counts.most_frequent(1).at(0).count, 100);
}

TEST(ErrorGroups, ANameComesFirstOrBesideTheData) {
  EXPECT_EQ(job_name_in(R"({ "name": "a\"b", "data": "cut)"), "a\"b");
  EXPECT_EQ(job_name_in(R"({"data":{"name":"x"},"name":"a"})"), "a");
  for (const char* value : {"", R"({"name":1})", R"({"name":"cut)", R"({"data":{"name":"x"}})"})
    EXPECT_EQ(job_name_in(value), "");
}

}  // namespace
}  // namespace kontiki::kafka_client
