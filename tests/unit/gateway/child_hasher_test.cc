// A replayed call finds the saved number of each child by its content, or is refused.

#include "gateway/messages/child_hasher.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::gateway {
namespace {

using ChildValues = std::vector<std::string>;

// This is 2027-01-10T00:00:00Z.
constexpr std::int64_t kHashedAtMs = 1'799'539'200'000;

// Each delivery draws other ids for the children that have none in `ids`.
CallContents contents_in_delivery(const ChildValues& values, int delivery, const ChildValues& ids = {}) {
  ChildHasher hasher(kHashedAtMs);
  for (std::size_t i = 0; i < values.size(); ++i) {
    const std::string token = fmt::format("{}-{}", delivery, i);
    hasher.add("q", {.value = values[i], .id = i < ids.size() ? ids[i] : token, .token = token});
  }
  const Slice bytes = encode_call_contents(hasher.finish());
  EXPECT_LE(bytes.size(), kCallContentsBytesMax);
  return decode_call_contents(bytes.bytes()).value();
}

std::string replayed_as(const ChildValues& first, const ChildValues& second,
                        const ChildValues& first_ids = {}, const ChildValues& second_ids = {}) {
  const auto indexes =
      match_children(contents_in_delivery(first, 1, first_ids), contents_in_delivery(second, 2, second_ids));
  if (indexes) return fmt::format("{}", fmt::join(*indexes, " "));
  return indexes.error() == CallMismatch::kAmbiguous ? "ambiguous" : "other";
}

TEST(ChildHasher, AnotherOrderIsFollowed) {
  EXPECT_EQ(replayed_as({"1", "2", "3"}, {"3", "1", "2"}), "1 2 0");
  EXPECT_EQ(replayed_as({"no json", "b", "b"}, {"b", "b", "no json"}), "2 0 1");
  EXPECT_EQ(replayed_as({R"({"a":1,"b":[2]})", "{}"}, {"{}", R"({"b":[2],"a":1})"}), "1 0");
  EXPECT_EQ(replayed_as({}, {}), "");
}

TEST(ChildHasher, OtherMembersAreRefused) {
  EXPECT_EQ(replayed_as({"1", "2"}, {"1"}), "other");
  EXPECT_EQ(replayed_as({"1", "2"}, {"1", "3"}), "other");
  EXPECT_EQ(replayed_as({"[0,17]", "[1,18]"}, {"[0,19]", "[1,20]"}), "other");
  EXPECT_EQ(replayed_as({R"([0,"a"])", R"([1,"b"])"}, {R"([0,"b"])", R"([1,"a"])"}), "other");
  EXPECT_EQ(replayed_as({R"({"a":1})", R"({"b":1})"}, {R"({"a":1})", R"({"c":1})"}), "other");
  EXPECT_EQ(replayed_as({"customer-1", "customer-2"}, {"customer-3", "customer-4"}), "ambiguous");
}

TEST(ChildHasher, NewTimesAndRandomIdsDoNotCount) {
  EXPECT_EQ(
      replayed_as({R"([1,"f3a9c0d1"])", R"([2,"77be01aa"])"}, {R"([2,"09c4e5f2"])", R"([1,"d00d1e55"])"}),
      "1 0");
  EXPECT_EQ(replayed_as({"[7,1799539200.25]", "[7,1799539200.5]"}, {"[7,1799539201.25]", "[7,1799539201.5]"}),
            "0 1");
  EXPECT_EQ(replayed_as({R"("2027-01-10T00:00:01Z")", R"("2027-01-10T00:00:02Z")"},
                        {R"("2027-01-10T00:00:03Z")", R"("2027-01-10T00:00:04Z")"}),
            "0 1");
  EXPECT_EQ(replayed_as({R"({"a":1})", R"({"b":1,"at":1799539200000})"},
                        {R"({"b":1,"at":1799539200007})", R"({"a":1})"}),
            "1 0");
}

TEST(ChildHasher, OnlyTheIdsThatTheHandlerHasGivenCount) {
  EXPECT_EQ(replayed_as({"[1,1799539200]", "[2,1799539200]"}, {"[1,1799539207]", "[2,1799539207]"},
                        {"ocr-17"}, {"ocr-17"}),
            "0 1");
  const ChildValues equal = {"7", "7"}, invoices = {"invoice-1", "invoice-2"};
  EXPECT_EQ(replayed_as(equal, equal, invoices, {"invoice-2", "invoice-1"}), "1 0");
  EXPECT_EQ(replayed_as(equal, equal, invoices, {"invoice-1", "invoice-3"}), "other");
  EXPECT_EQ(replayed_as(equal, equal, invoices, {"invoice-3", "invoice-4"}), "ambiguous");
  EXPECT_EQ(replayed_as({"1", "2"}, {"2", "1"}, {"f3a9c0d1", "77be01aa"}, {"09c4e5f2", "d00d1e55"}), "1 0");
}

TEST(ChildHasher, ANewTimeOrIdHidesNoOtherValueOfALargePart) {
  const auto large = [](int page, std::int64_t at, std::string_view id = "constant") {
    return fmt::format(R"([{},{},"{}",{}])", page, at, id, fmt::join(std::vector(40, 0), ","));
  };
  constexpr std::int64_t kAt = kHashedAtMs;
  EXPECT_EQ(replayed_as({large(1, kAt, "f3a9c0d1"), large(2, kAt + 1, "77be01aa")},
                        {large(2, kAt + 2, "09c4e5f2"), large(1, kAt + 3, "d00d1e55")}),
            "1 0");
  EXPECT_EQ(replayed_as({large(1, kAt), large(2, kAt)}, {large(1, kAt + 2), large(3, kAt + 2)}), "other");
  // Times that stay still tell the children apart.
  EXPECT_EQ(replayed_as({large(1, kAt), large(1, kAt + 1)}, {large(1, kAt + 1), large(1, kAt)}), "1 0");
}

TEST(ChildHasher, ANewTimeHidesNoOtherFieldOfTheLargestCall) {
  const auto listed_at = [](std::int64_t at) {
    ChildValues values;
    for (int i = 0; i < 10'000; ++i)
      values.push_back(fmt::format(R"([{0},{0},{0},{0},[{1},{2},"random-{2}"]])", i % 2, i, at + i));
    return values;
  };
  ChildValues later = listed_at(kHashedAtMs + 60'000);
  std::ranges::reverse(later);
  const auto indexes =
      match_children(contents_in_delivery(listed_at(kHashedAtMs), 1), contents_in_delivery(later, 2));
  ASSERT_TRUE(indexes);
  EXPECT_TRUE(std::ranges::is_sorted(*indexes, std::ranges::greater()));
}

TEST(ChildHasher, ANewVersionOfTheHandlerMayAddAField) {
  EXPECT_EQ(replayed_as({R"({"a":1})", R"({"a":2})"}, {R"({"a":1,"b":5})", R"({"a":2,"b":6})"}), "0 1");
}

TEST(ChildHasher, TheLargestCallWithManyFieldsStaysWithinItsBound) {
  ChildValues values;
  for (int i = 0; i < 10'000; ++i)
    values.push_back(fmt::format(R"({{"k{0}":1,"n":[{0},{0},{0},{0},{0}]}})", i));
  const CallContents first = contents_in_delivery(values, 1);
  std::ranges::reverse(values);
  const auto indexes = match_children(first, contents_in_delivery(values, 2));
  ASSERT_TRUE(indexes);
  EXPECT_TRUE(std::ranges::is_sorted(*indexes, std::ranges::greater()));
}

}  // namespace
}  // namespace kontiki::gateway
