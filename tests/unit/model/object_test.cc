// The names and the bytes of the objects of tiered topics.
#include "model/object_bytes.h"
#include "model/object_name.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kontiki {
namespace {

ObjectName object_named(std::int64_t first, std::int64_t end, std::uint64_t term, std::uint64_t random,
                        ObjectId previous = kNoObject) {
  return {Offset(first), Offset(end), 1000, make_object_id(Term(term), random), previous};
}

Slice batch_for_object(std::int64_t offset, std::int64_t time_ms, std::size_t bytes) {
  const RecordToBuild record{.key = {}, .value = std::string(bytes, 'x'), .timestamp_ms = time_ms};
  Slice batch = build_batch({&record, 1});
  stamp(batch.writable(), Offset(offset), 1);
  return batch;
}

Slice object_with(const ObjectName& name, const std::vector<Slice>& batches) {
  ObjectWriter writer;
  for (const Slice& batch : batches) writer.add(*RecordBatchView::parse(batch.bytes()));
  std::string whole;
  for (const std::string& part : std::move(writer).finish(name)) whole += part;
  return Slice::copy_of(whole);
}

TEST(ObjectName, HasAFixedText) {
  const ObjectName name = object_named(5, 70, 3, 0xAB, ObjectId(0x2'0000'0001));
  EXPECT_EQ(name.text(), "00000000000000000005-00000000000000000070-1000-00000003000000ab-0000000200000001");
  EXPECT_EQ(ObjectName::parse(name.text()), name);
  ObjectName undated = name;
  undated.newest_ms = -1;
  EXPECT_EQ(ObjectName::parse(undated.text()), undated);
}

TEST(ObjectName, OtherTextIsNoName) {
  const std::string good = object_named(5, 70, 3, 1).text();
  for (const std::string& text :
       {std::string(), good + "x", good + "-1", good.substr(1), "x" + good.substr(1),
        object_named(70, 70, 3, 1).text(), std::string("probe")})
    EXPECT_FALSE(ObjectName::parse(text)) << text;
}

TEST(ObjectName, APathNamesTopicAndPartition) {
  Prng prng(1);
  const ObjectPath path{"web.clicks-1", Uuid::random(prng), 12, object_named(0, 1, 1, 1)};
  EXPECT_EQ(path.text(), "web.clicks-1." + path.topic_id.text() + "/12/" + path.name.text());
  EXPECT_EQ(ObjectPath::parse(path.text()), path);
  EXPECT_FALSE(ObjectPath::parse("a/" + path.text()));
  EXPECT_FALSE(ObjectPath::parse(topic_folder(path.topic, path.topic_id) + "012/" + path.name.text()));
}

TEST(ObjectChain, LeavesOutTheUploadsThatWereNotCommitted) {
  const ObjectName one = object_named(0, 10, 1, 1), lost = object_named(10, 25, 1, 2, one.id);
  const ObjectName two = object_named(10, 20, 2, 3, one.id), repeated = object_named(20, 28, 2, 9, two.id);
  const ObjectName three = object_named(20, 30, 2, 4, two.id), stale = object_named(10, 99, 1, 5, one.id);
  const std::vector listed{three, stale, lost, one, repeated, two};
  EXPECT_EQ(chain_of(listed), (std::vector{one, two, three}));
  EXPECT_EQ(chain_of(listed, Offset(20)), (std::vector{one, two}));
  EXPECT_TRUE(chain_of(listed, Offset(0)).empty());
}

TEST(ObjectChain, BeginsBehindAnObjectThatIsGone) {
  const ObjectName one = object_named(0, 10, 1, 1), two = object_named(10, 20, 1, 2, one.id);
  const ObjectName three = object_named(20, 30, 1, 3, two.id);
  EXPECT_EQ(chain_of(std::vector{one, three}), std::vector{three});
}

TEST(ObjectChain, SurvivesTwoObjectsWithOneId) {
  const ObjectName one = object_named(0, 10, 1, 7), two = object_named(10, 20, 1, 7, one.id);
  const ObjectName three = object_named(20, 30, 1, 3, two.id);
  EXPECT_EQ(chain_of(std::vector{one, two, three}), (std::vector{one, two, three}));
}

TEST(ObjectBytes, BatchesComeBackByteForByteAcrossAGap) {
  const std::int64_t far = std::int64_t{1} << 40;
  const ObjectName name = object_named(0, far + 9, 1, 1);
  const std::vector batches{batch_for_object(0, 30, 600'000), batch_for_object(4, 50, 600'000),
                            batch_for_object(far, 40, 10)};
  const Slice object = object_with(name, batches);
  EXPECT_EQ(batches_of_object(name, object).value(), batches);
  const auto index = ObjectIndex::read(name, object.size(), object.bytes().last(kObjectFooterBytesMax));
  ASSERT_EQ(index.value().pieces.size(), 2U);
  EXPECT_EQ(index->pieces[0].newest_ms, 50);
  EXPECT_EQ(index->piece_from(Offset(4)), 0U);
  EXPECT_EQ(index->piece_from(Offset(5)), 1U);
  EXPECT_EQ(index->piece_from(Offset(far + 1)), 2U);
}

TEST(ObjectBytes, AnObjectMayHaveNoBatches) {
  const ObjectName name = object_named(3, 9, 1, 1);
  EXPECT_TRUE(batches_of_object(name, object_with(name, {})).value().empty());
}

TEST(ObjectBytes, EveryChangedByteAndEveryCutIsNoticed) {
  const ObjectName name = object_named(0, 2, 1, 1);
  const Slice object = object_with(name, {batch_for_object(0, 1, 5), batch_for_object(1, 2, 5)});
  for (std::size_t at = 0; at < object.size(); ++at) {
    const Slice changed = Slice::copy_of(object.bytes());
    changed.writable()[at] ^= std::byte{1};
    EXPECT_FALSE(batches_of_object(name, changed)) << at;
    EXPECT_FALSE(batches_of_object(name, object.sub(0, at))) << at;
    EXPECT_FALSE(batches_of_object(name, object.sub(at + 1))) << at;
  }
  EXPECT_EQ(batches_of_object(object_named(0, 2, 1, 2), object).error(),
            "is damaged: its footer belongs to another object");
}

}  // namespace
}  // namespace kontiki
