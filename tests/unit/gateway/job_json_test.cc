#include "gateway/messages/job_json.h"

#include "base/prng.h"
#include "gateway/calls/json_text.h"
#include "records/json_record.h"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <optional>
#include <string>

namespace kontiki::gateway {
namespace {

TEST(JobJson, IsTheTextOfTheRecordsObjectForAnyBytes) {
  Prng prng(1);
  std::deque<std::string> memory;
  const auto bytes = [&]() -> std::string_view {
    constexpr std::array kOdd{"\"", "\\", "\n", "\x1f", "\x7f", " ", "\xc3\xa4", "\xff", "\x80", "/"};
    std::string& text = memory.emplace_back(prng.below(40), 'a');
    for (std::uint64_t left = prng.below(3); left > 0; --left)
      text.insert(prng.below(text.size() + 1), kOdd.at(prng.below(kOdd.size())));
    return text;
  };
  const auto bytes_or_null = [&] { return prng.chance(1, 5) ? std::nullopt : std::optional(bytes()); };
  for (int round = 0; round < 2000; ++round) {
    kafka_client::Job job;
    job.record.topic = "jobs";
    job.record.partition = round;
    job.record.offset = std::int64_t{round} << 40;
    job.record.timestamp_ms = round - 1;
    job.record.key = bytes_or_null();
    job.record.value = bytes_or_null();
    for (std::uint64_t left = prng.below(3); left > 0; --left)
      job.record.headers.emplace_back(bytes(), bytes_or_null());
    job.receipt = {"http-1", round, job.record.offset, 3};
    boost::json::object expected = records::to_json(job.record);
    expected["delivery_count"] = 3;
    expected["receipt"] = job.receipt.text();
    std::string text;
    append_job_json(text, job);
    ASSERT_EQ(text, json_text(expected));
  }
}

TEST(JobJson, ALongStringIsEscapedAsBoostDoesIt) {
  Prng prng(2);
  for (std::uint64_t round = 0; round < 300; ++round) {
    std::string value(prng.below(round < 100 ? 100 : 7000), round % 10 == 0 ? '\x01' : 'a');
    for (char& byte : value)
      if (prng.chance(1, 1 + round % 50)) byte = static_cast<char>(prng.chance(1, 2) ? '"' : prng.below(128));
    std::string text;
    append_json_string(text, value + "\u20ac");
    ASSERT_EQ(text, json_text(boost::json::value(value + "\u20ac"))) << round;
  }
}

}  // namespace
}  // namespace kontiki::gateway
