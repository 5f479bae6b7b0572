// What a broker concludes from its own links and from the views of the others.
#include "broker/cluster/links/link_picture.h"

#include "base/prng.h"
#include "broker/cluster/links/link_probe.h"
#include "broker/cluster/links/link_watch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class LinkPictureTest : public testing::Test {
 protected:
  using enum LinkState;
  using Brokers = std::vector<NodeId>;
  static constexpr NodeId kSelf{1}, kTwo{2}, kThird{3}, kFour{4};

  // For so many tenths of a second, these brokers keep saying the same.
  void hear(int tenths, const std::map<NodeId, LinkView>& views) {
    for (int i = 0; i < tenths; ++i) {
      now_us += 100'000;
      for (const auto& [from, view] : views) picture.told(from, view, now_us);
      picture.update(own, now_us);
    }
  }
  static LinkView says(NodeId broker, LinkState state) { return {.links = {{broker, state}}}; }

  LinkPicture picture{kSelf};
  std::map<NodeId, LinkState> own{{kTwo, kGood}, {kThird, kGood}};
  std::int64_t now_us = 0;
};

TEST_F(LinkPictureTest, ALinkIsCutWhenAnotherBrokerHasReachedItsFarEndForAWhile) {
  own[kTwo] = kDown;
  hear(15, {{kThird, {}}});
  EXPECT_EQ(picture.cut(), Brokers{});
  hear(10, {{kThird, {}}});
  EXPECT_EQ(picture.cut(), Brokers{kTwo});
  EXPECT_EQ(picture.advice().heirs, Brokers{kThird});
  EXPECT_TRUE(picture.view().is_hindered);
  own[kTwo] = kGood;
  hear(1, {});
  EXPECT_EQ(picture.advice(), multiraft::LinkAdvice{});
  EXPECT_FALSE(picture.view().is_hindered);
}

TEST_F(LinkPictureTest, ADeadBrokerIsNoCutLink) {
  own[kTwo] = kDown;
  hear(3, {{kThird, {}}});  // it has not noticed yet
  for (int i = 0; i < 50; ++i) {
    hear(1, {});
    ASSERT_EQ(picture.cut(), Brokers{}) << "one old view proves nothing";
  }
  hear(50, {{kThird, says(kTwo, kDown)}});
  EXPECT_EQ(picture.advice(), multiraft::LinkAdvice{});
}

TEST_F(LinkPictureTest, AnHeirMissesNoBrokerThatThisOneReaches) {
  own[kTwo] = kDown;
  own[kFour] = kGood;
  hear(30, {{kThird, says(kFour, kDown)}, {kFour, says(kThird, kDown)}});
  EXPECT_EQ(picture.cut(), Brokers{kTwo});
  EXPECT_EQ(picture.advice().heirs, Brokers{}) << "they would hand it back";
}

TEST_F(LinkPictureTest, AWitnessFindsTheSameBrokerSlowOrDown) {
  own[kTwo] = kSlow;
  for (const LinkState state : {kGood, kLate, kSlow, kDown}) {
    hear(2, {{kThird, says(kTwo, state)}});
    EXPECT_EQ(picture.advice().slow.at(kTwo), state >= kSlow ? Brokers{kThird} : Brokers{});
    EXPECT_EQ(picture.advice().hindered, Brokers{kTwo});
  }
  own[kThird] = kLate;
  hear(1, {{kThird, says(kTwo, kSlow)}});
  EXPECT_EQ(picture.advice().slow.at(kTwo), Brokers{}) << "the two could not commit either";
}

TEST_F(LinkPictureTest, ABrokerIsSickWhenMostOthersFindItSlow) {
  hear(2, {{kTwo, says(kSelf, kSlow)}, {kThird, {}}});
  EXPECT_FALSE(picture.is_sick()) << "the other end may be at fault";
  hear(1, {{kThird, says(kSelf, kSlow)}});
  hear(100, {});
  EXPECT_TRUE(picture.is_sick()) << "further complaints may wait in the slow links";
  own[kThird] = kDown;
  hear(1, {{kTwo, {.links = {{kSelf, kSlow}, {kThird, kDown}}}}});
  EXPECT_FALSE(picture.is_sick()) << "the cluster needs it now";
}

TEST(LinkCalls, HaveTheBytesOfTheFormatPage) {
  using namespace std::string_literals;
  const LinksCall links{NodeId(7), {true, {{NodeId(9), LinkState::kSlow}}}};
  EXPECT_EQ(encode_call(links).text(), "\x01\x2e\x07\0\0\0\x01\x01\0\0\0\x09\0\0\0\x02"s);
  const ProbeCall probe{true, 2, 3, Slice::copy_of("xy")};
  EXPECT_EQ(encode_call(probe).text(), "\x01\x2d\x01\x02\0\0\0\x03\0\0\0xy"s);
}

TEST(LinkCalls, DamagedOnesAreRefusedOrValid) {
  Prng prng(1);
  const Slice links = encode_call(LinksCall{NodeId(7), {true, {{NodeId(9), LinkState::kSlow}}}});
  const Slice probe = encode_call(ProbeCall{true, 1, 3, {}});
  for (int i = 0; i < 5000; ++i) {
    std::string bytes((i % 2 == 0 ? links : probe).text());
    bytes[prng.below(bytes.size())] = static_cast<char>(prng.below(256));
    if (prng.chance(1, 4)) bytes.resize(prng.below(bytes.size()));
    if (const auto call = decode_call<ProbeCall>(as_bytes(bytes))) {
      ASSERT_GT(call->shards, 0u);
      ASSERT_LE(call->answer_bytes, Probe::kLoadBytesMax);
    }
    for (const LinkView::Link& link :
         decode_call<LinksCall>(as_bytes(bytes)).value_or(LinksCall{}).view.links)
      ASSERT_LE(link.state, LinkState::kDown);
  }
}

}  // namespace
}  // namespace kontiki::broker
