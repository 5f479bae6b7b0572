// The set of parked offsets against a plain one, and the bytes of pages and of the long form of a window.

#include "base/prng.h"
#include "unit/share/parking_world.h"

#include <cstring>

namespace kontiki::share {
namespace {

TEST(OffsetBitmapTest, ItIsASetAtEveryDensity) {
  Prng prng(3);
  OffsetBitmap bitmap;
  std::set<std::int64_t> model;
  const auto draw = [&](std::uint64_t bound) { return static_cast<std::int64_t>(prng.below(bound)); };
  for (int round = 0; round < 120; ++round) {
    const std::int64_t first = draw(200'000), last = first + draw(round % 3 == 0 ? 70'000 : 3'000);
    const auto from = model.lower_bound(first), to = model.upper_bound(last);
    ASSERT_EQ(bitmap.count_in(Offset(first), Offset(last)), std::distance(from, to));
    ASSERT_EQ(bitmap.next(Offset(first)), from == model.end() ? std::nullopt : std::optional(Offset(*from)));
    if (prng.chance(1, 2)) {
      ASSERT_EQ(bitmap.erase(Offset(first), Offset(last)), std::distance(from, to));
      model.erase(from, to);
    } else {
      for (std::int64_t at = first; at <= last; at += 1 + draw(8)) {
        bitmap.insert(Offset(at));
        model.insert(at);
      }
    }
    ByteWriter out;
    bitmap.write(out);
    OffsetBitmap restored;
    ByteReader in(out.bytes());
    ASSERT_TRUE(restored.read(in) && in.at_end() && restored == bitmap);
    ASSERT_EQ(std::pair(bitmap.count(), out.size()), std::pair(std::ssize(model), bitmap.saved_bytes() + 4));
  }
}

TEST(ParkedSavedTest, HashesAreFixed) {
  EXPECT_EQ(hash_of_key("customer-7", 12), 30674997828066U);
  EXPECT_EQ(hash_of_id("reminder-7"), 2449175191U);
}

// Its log has pages of each kind, edits and ranks.
void fill_with_pages(ParkingWorld& world) {
  for (std::int64_t i = 0; i < 48; ++i)
    world.records.push_back({.key = std::to_string(i % 3 == 0 ? 0 : i),
                             .due_ms = i % 4 == 1 ? 2'000 + i * 100 : 0,
                             .expires_ms = i % 5 == 0 ? 900'000 : kNoDeadline,
                             .has_long_delay = i % 8 == 1});
  world.settle_down();
  for (const Part& part : world.take(8)) world.back_off(part.first, 9'000);
  world.wait(3'000);
  world.settle_down();
}

Slice with_random_byte(const Slice& good, Prng& prng) {
  Buffer bad(good.size());
  std::memcpy(bad.data(), good.data(), good.size());
  bad.data()[prng.below(good.size())] = static_cast<std::byte>(prng.below(256));
  return bad;
}

bool can_be_saved(const Groups& groups) {
  const Slice saved = state_of(groups);
  ByteReader in(saved.bytes());
  Groups restored;
  return restored.read(in, groups.shortest_form()) && in.at_end() && restored == groups;
}

TEST(ParkedSavedTest, AnyChangeThatIsReadCanBeAppliedAndSaved) {
  ParkingWorld world;
  fill_with_pages(world);
  ASSERT_GT(world.window().parked().pages().size(), 3U);
  Prng prng(5);
  for (const Slice& good : world.log)
    for (int round = 0; round < 40; ++round) {
      const Slice bytes = with_random_byte(good, prng);
      Change change;
      ByteReader cut(good.bytes().first(prng.below(good.size())));
      EXPECT_FALSE(read(cut, change));
      change = {};
      ByteReader in(bytes.bytes());
      if (!read(in, change) || !in.at_end()) continue;
      if (change.page) change.page->index = Index(999);
      Groups groups = world.replicated;
      groups.apply(change);
      ASSERT_TRUE(can_be_saved(groups));
    }
}

TEST(ParkedSavedTest, AnyStateThatIsReadCanBeSaved) {
  ParkingWorld world;
  fill_with_pages(world);
  const Slice good = state_of(world.replicated);
  Prng prng(6);
  for (int round = 0; round < 2'000; ++round) {
    const Slice bytes = with_random_byte(good, prng);
    ByteReader in(bytes.bytes());
    Groups groups;
    if (!groups.read(in, Form::kLong) || !in.at_end()) continue;
    ASSERT_TRUE(can_be_saved(groups));
  }
}

}  // namespace
}  // namespace kontiki::share
