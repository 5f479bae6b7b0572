// MessageDecoder: `--decode` of a command. It tells on standard error why a message stays bytes. Owned by one command.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/schemas/record_decoder.h"

#include <cstdio>
#include <set>

namespace kontiki::commands {

class MessageDecoder {
 public:
  // Unless `is_on`, all results are empty.
  MessageDecoder(kafka_client::Client& client, std::FILE* err, bool is_on)
      : decoder_(client, kafka_client::RecordDecoder::OnOutage::kFail), err_(err), is_on_(is_on) {}

  // Fails only while the registry does not answer.
  coro::Task<records::Decoded> decode(const records::RecordView& record);
  // Blocks, and outlasts an outage unless Ctrl-C comes.
  Outcome<records::Decoded> decode(Session& session, const records::RecordView& record);

 private:
  void report(const records::RecordView& record, std::string_view part, const std::string& reason);

  kafka_client::RecordDecoder decoder_;
  std::FILE* const err_;
  const bool is_on_;
  std::set<std::string> reported_;  // emptied at 1000 reasons
};

}  // namespace kontiki::commands
