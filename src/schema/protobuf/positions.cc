// A record names its message by positions, and clients differ in the nested messages that they count.
#include "schema/protobuf/proto_schema.h"

#include <algorithm>

namespace kontiki::schema {

// The text of a descriptor declares each entry that stands before another message, so that Java counts as the sender does.
void ProtoSchema::find_implied(const pb::Descriptor& outer, const std::set<std::string>& declared_entries) {
  for (int i = 0; i < outer.field_count(); ++i)
    if (outer.field(i)->type() == pb::FieldDescriptor::TYPE_GROUP)
      implied_.insert(outer.field(i)->message_type());
  bool shifts_message = false;
  for (int i = outer.nested_type_count() - 1; i >= 0; --i) {
    const pb::Descriptor& one = *outer.nested_type(i);
    if (!one.options().map_entry()) {
      shifts_message = true;
      find_implied(one, declared_entries);
    } else if (is_descriptor_ ? shifts_message : declared_entries.contains(one.full_name())) {
      declares_entries_ = true;
    } else {
      implied_.insert(&one);
    }
  }
}

std::vector<const pb::Descriptor*> ProtoSchema::counted(const pb::Descriptor& outer,
                                                        Counting counting) const {
  std::vector<const pb::Descriptor*> all;
  for (int i = 0; i < outer.nested_type_count(); ++i) {
    const pb::Descriptor* one = outer.nested_type(i);
    const bool skips_entry = counting == Counting::kNoEntries || counting == Counting::kFoldedText;
    const bool is_of_text = counting == Counting::kText || counting == Counting::kFoldedText;
    if (!(skips_entry && one->options().map_entry()) && !(is_of_text && implied_.contains(one)))
      all.push_back(one);
  }
  return all;
}

Positions ProtoSchema::positions_in(const Schema& stored, bool is_folded) const {
  const auto& other = dynamic_cast<const ProtoSchema&>(stored);
  const Counting of_text = is_folded && !is_descriptor_ ? Counting::kFoldedText : Counting::kText;
  Positions worst =
      has_descriptor_note_ == other.has_descriptor_note_ ? Positions::kSame : Positions::kShifted;
  std::vector<const pb::Descriptor*> open;
  open.reserve(static_cast<std::size_t>(file_->message_type_count()));
  for (int i = 0; i < file_->message_type_count(); ++i) open.push_back(file_->message_type(i));
  while (!open.empty()) {
    const pb::Descriptor& own = *open.back();
    open.pop_back();
    const pb::Descriptor* twin = other.pool_.FindMessageTypeByName(own.full_name());
    if (twin == nullptr) return Positions::kSwapped;
    for (const bool by_descriptor : {false, true}) {
      const auto written = counted(own, by_descriptor ? Counting::kDescriptor : of_text);
      const auto read = other.counted(*twin, by_descriptor ? Counting::kDescriptor : Counting::kText);
      for (std::size_t i = 0; i < written.size(); ++i) {
        if (written[i]->options().map_entry() || (i < read.size() && read[i]->name() == written[i]->name()))
          continue;
        if (by_descriptor == is_descriptor_ && i < read.size()) return Positions::kSwapped;
        worst = Positions::kShifted;
      }
    }
    std::ranges::copy(counted(own, Counting::kNoEntries), std::back_inserter(open));
  }
  return worst;
}

}  // namespace kontiki::schema
