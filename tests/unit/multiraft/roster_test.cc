// A roster comes from the network and from the disk.
#include "multiraft/peers/roster.h"

#include "base/prng.h"
#include "multiraft/peers/frame.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <variant>

namespace kontiki::multiraft {
namespace {

SharedRoster sample_roster(Prng& prng) {
  return std::make_shared<const Roster>(
      Roster{.cluster_id = Uuid::random(prng),
             .index = Index(77),
             .seeds_hash = prng.next(),
             .seeds = 3,
             .members = {{NodeId(-2), NodeId(1), {"a", 9093}, Uuid::random(prng)},
                         {NodeId(-4), kNoNode, {"c", 9093}, {}},
                         {NodeId(8), NodeId(8), {"x", 1}, Uuid::random(prng)}},
             .retired = {{Uuid::random(prng), true}}});
}

template <class Kind>
Kind sent_and_received(const Kind& frame) {
  std::string all;
  for (const Slice& piece : encode_frame(frame)) all += piece.text();
  const Slice bytes = Slice::copy_of(all);
  return std::get<Kind>(
      decode_frame(decode_frame_header(bytes.sub(0, kFrameHeaderBytes)).value(), bytes.sub(kFrameHeaderBytes))
          .value());
}

TEST(Roster, TravelsWithGreetingsAndRefusals) {
  Prng prng(1);
  const SharedRoster roster = sample_roster(prng);
  Hello hello;
  hello.slot = NodeId(-2);
  hello.address = {"a", 9093};
  EXPECT_EQ(sent_and_received(hello).roster, nullptr);
  hello.roster = roster;
  EXPECT_EQ(*sent_and_received(hello).roster, *roster);
  EXPECT_EQ(sent_and_received(hello).address, hello.address);
  EXPECT_EQ(*sent_and_received(HelloReply{false, NodeId(1), "no", roster}).roster, *roster);
  EXPECT_EQ(*sent_and_received(NewRoster{roster}).roster, *roster);
}

TEST(Roster, GivesANewBrokerOnlyASlotThatNobodyEverHad) {
  Prng prng(1);
  const SharedRoster roster = sample_roster(prng);
  EXPECT_EQ(roster->slot_for(NodeId(1), {"elsewhere", 1}), NodeId(-2));
  EXPECT_EQ(roster->slot_for(NodeId(3), {"C", 9093}), NodeId(-4));
  EXPECT_EQ(roster->slot_for(NodeId(3), {"a", 9093}), NodeId(3));
  EXPECT_EQ(roster->slot_for(NodeId(8), {"c", 9093}), NodeId(8));
}

TEST(Roster, ChangedBytesAreRefusedOrNameEachMemberOnce) {
  Prng prng(2);
  ByteWriter out;
  write_roster(out, *sample_roster(prng));
  const Slice bytes = out.take();
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    ByteReader in(bytes.bytes().first(size));
    EXPECT_EQ(read_roster(in), nullptr) << size;
  }
  for (int round = 0; round < 20'000; ++round) {
    const Slice changed = Slice::copy_of(bytes.bytes());
    for (std::uint64_t left = 1 + prng.below(3); left > 0; --left)
      changed.writable()[prng.below(changed.size())] = static_cast<std::byte>(prng.below(256));
    ByteReader in(changed.bytes());
    const SharedRoster roster = read_roster(in);
    if (roster == nullptr) continue;
    std::set<NodeId> slots;
    for (const Roster::Member& member : roster->members) {
      EXPECT_TRUE(slots.insert(member.slot).second);
      EXPECT_TRUE(member.slot.value >= 0
                      ? member.slot == member.broker
                      : member.slot.value <= -2 && member.slot.value >= -1 - roster->seeds);
    }
  }
}

}  // namespace
}  // namespace kontiki::multiraft
