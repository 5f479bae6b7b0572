// SplitKeys: notices if `kontiki produce` sends a key to another partition than the key's other messages have.
// It warns once of a partition that the input names, and refuses a deletion that would miss.
// Owned by the command. The Session and the KeyRouter outlive it.
#pragma once

#include "commands/sending/key_router.h"
#include "commands/terminal/shared.h"

namespace kontiki::commands {

class SplitKeys {
 public:
  SplitKeys(Io& io, Session& session, KeyRouter& router, const TopicInfo& topic)
      : io_(io),
        session_(session),
        router_(router),
        topic_(topic.name),
        has_choice_(topic.partitions.size() > 1) {}

  // The input names the partition of this record, which has a key.
  Outcome<void> check_placed(const RecordView& record);
  // The router has chosen the partition of a record that deletes its key.
  Outcome<void> check_deletion();

 private:
  Io& io_;
  Session& session_;
  KeyRouter& router_;
  const std::string topic_;
  const bool has_choice_;
  bool has_warned_of_place_ = false;
  bool has_looked_at_topic_ = false;
};

}  // namespace kontiki::commands
