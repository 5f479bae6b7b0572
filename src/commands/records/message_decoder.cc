#include "commands/records/message_decoder.h"

#include "base/printable.h"
#include "cli/notice.h"

#include <fmt/format.h>

namespace kontiki::commands {

coro::Task<records::Decoded> MessageDecoder::decode(const records::RecordView& record) {
  records::Decoded decoded;
  if (!is_on_) co_return decoded;
  const std::span<const records::RecordView> one(&record, 1);
  std::deque<records::Decoded> some = co_await decoder_.decode_some(one);
  decoded = std::move(some.front());
  report(record, "key", decoded.key.error);
  report(record, "value",
         record.value && decoded.value.schema.empty() ? "It names no schema." : decoded.value.error);
  co_return decoded;
}

Outcome<records::Decoded> MessageDecoder::decode(Session& session, const records::RecordView& record) {
  if (!is_on_) return {};
  constexpr std::string_view kAction = "read the schema of a message";
  for (bool is_first = true;; is_first = false) {
    const coro::Task<records::Decoded> decoding = decode(record);
    auto decoded = decoding.is_done() ? decoding.outcome() : session.wait(decoding, kAction);
    if (decoded) return std::move(*decoded);
    if (interrupted() || !decoded.error().passes())
      return unexpected(session.failure(decoded.error(), kAction));
    if (is_first) cli::print_notice(err_, "kontiki: still waiting: {}\n", decoded.error().message);
  }
}

void MessageDecoder::report(const records::RecordView& record, std::string_view part,
                            const std::string& reason) {
  constexpr std::size_t kReportedMax = 1000;
  if (reported_.size() >= kReportedMax) reported_.clear();
  if (reason.empty() || !reported_.insert(reason).second) return;
  cli::print_notice(
      err_, "kontiki: the {} at offset {} of partition {} is not decoded (said once for each reason): {}\n",
      part, record.offset, record.partition, printable(reason));
}

}  // namespace kontiki::commands
