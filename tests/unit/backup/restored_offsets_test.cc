// After a restore, the offsets of groups and of dead letters name the records that they named before.
#include "backup/contents/restored_offsets.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::backup {
namespace {

Uuid id_with(std::uint8_t first) {
  Uuid id;
  id.bytes[0] = decltype(id.bytes)::value_type{first};
  return id;
}

// The topic t was saved with the offsets 10, 11, 20 and 21.
class RestoredOffsetsTest : public ::testing::Test {
 protected:
  RestoredOffsetsTest() {
    for (const std::int64_t offset : {10, 11, 20, 21}) offsets_.add({"t", 0, offset, 0, {}, "job", {}});
  }

  // The restored form of a letter that only points to its record.
  kafka::DeadLetter restored_letter(const std::string& offset, const Uuid& topic_id) {
    const std::string id = topic_id.text();
    RecordView letter;
    letter.headers = {{"__dlq.errors.topic", "t"},
                      {"__dlq.errors.partition", "0"},
                      {kafka::kLetterOffsetHeader, offset},
                      {kafka::kLetterTopicIdHeader, id}};
    has_original_ = offsets_.translate_letter(letter, {{"t", new_id_}});
    return kafka::read_dead_letter(letter.headers, false);
  }

  const Uuid saved_id_ = id_with(1);
  const Uuid new_id_ = id_with(2);
  RestoredOffsets offsets_{std::vector{SavedTopic{"t", 1, 1, {}, {}, {}, saved_id_}}};
  bool has_original_ = false;
};

TEST_F(RestoredOffsetsTest, AnOffsetInAGapNamesTheNextRecord) {
  for (const auto& [saved, restored] :
       {std::pair{0, 0}, {10, 0}, {11, 1}, {15, 2}, {20, 2}, {21, 3}, {99, 4}})
    EXPECT_EQ(offsets_.translate({"t", 0}, saved), restored) << saved;
}

TEST_F(RestoredOffsetsTest, ALetterNamesItsRestoredRecord) {
  const kafka::DeadLetter letter = restored_letter("20", saved_id_);
  EXPECT_TRUE(has_original_);
  EXPECT_EQ(letter.offset, 2);
  EXPECT_EQ(letter.topic_id, new_id_);
}

TEST_F(RestoredOffsetsTest, ALetterWithoutItsRecordNamesNoOther) {
  EXPECT_NE(restored_letter("15", saved_id_).topic_id, new_id_);
  EXPECT_FALSE(has_original_);
  EXPECT_NE(restored_letter("20", id_with(3)).topic_id, new_id_) << "it is of an earlier topic of this name";
  EXPECT_FALSE(has_original_);
}

}  // namespace
}  // namespace kontiki::backup
