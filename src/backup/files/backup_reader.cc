#include "backup/files/backup_reader.h"

#include "backup/files/shared.h"
#include "records/json_record.h"

#include <fmt/format.h>

namespace kontiki::backup {

Outcome<void> BackupReader::read_lines(const std::string& file, const RecordTally& saved,
                                       const LineVisitor& visit) const {
  if (saved.count == 0) return {};
  RecordTally tally;
  const Take take = [&](std::string_view line) -> Outcome<bool> {
    if (interrupted()) return unexpected(interruption());
    tally.add(line);
    return visit(line, tally.count);
  };
  const auto is_at_end =
      parts_ ? read_parts(file, parts_->contains(file) ? parts_->at(file) : 0, take) : read_plain(file, take);
  if (!is_at_end) return unexpected(is_at_end.error());
  if (!*is_at_end || tally == saved) return {};
  return failed(ExitCode::kDamaged,
                fmt::format("{} is damaged: its checksum is wrong ({} records, {} were saved)",
                            store_.address_of(file), tally.count, saved.count));
}

Outcome<bool> BackupReader::read_plain(const std::string& file, const Take& take) const {
  const std::string path = store_.address_of(file);
  if (bucket::is_url(path))
    return failed(
        ExitCode::kUsage,
        fmt::format(
            "{} belongs to a backup that was made in a folder; copy that backup to a folder, and restore it from there",
            path));
  const auto opened = open_input(path);
  if (!opened) return unexpected(opened.error());
  LineReader lines(fileno(opened->get()), LineReader::Bytes::kText, kJsonLineBytesMax);
  while (const auto line = lines.next())
    if (auto goes_on = take(*line); !goes_on || !*goes_on) return goes_on;
  // An interruption cuts the lines short.
  if (interrupted()) return unexpected(interruption());
  if (const auto& error = lines.error())
    return failed(ExitCode::kInputOutput, fmt::format("{}: {}", path, *error));
  return true;
}

Outcome<bool> BackupReader::read_parts(const std::string& file, std::int64_t count, const Take& take) const {
  // A line may begin in one part, and end in a later one.
  std::string begun;
  for (std::int64_t number = 0; number < count; ++number) {
    const std::string name = part_name(file, number);
    const auto damaged = [&](std::string_view why) {
      return failed(ExitCode::kDamaged, fmt::format("{} is damaged: {}", store_.address_of(name), why));
    };
    const auto frame = store_.get(name);
    if (!frame) return unexpected(frame.error());
    const auto bytes = decompress_part(*frame);
    if (!bytes) return damaged(bytes.error());
    std::string_view rest = *bytes;
    for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
      const std::string_view line = begun.empty() ? rest.substr(0, end) : begun.append(rest.substr(0, end));
      if (auto goes_on = take(line); !goes_on || !*goes_on) return goes_on;
      begun.clear();
      rest.remove_prefix(end + 1);
    }
    begun.append(rest);
    if (begun.size() > kJsonLineBytesMax) return damaged("a line is longer than any message");
  }
  return true;
}

unexpected<Failure> BackupReader::damaged_line(const std::string& file, std::int64_t number,
                                               std::string_view why) const {
  return failed(ExitCode::kDamaged,
                fmt::format("line {} of {} is damaged: {}", number, store_.address_of(file), why));
}

Outcome<void> BackupReader::read_records(const SavedTopic& topic, const RecordVisitor& visit) const {
  const std::string file = records_file(renaming_.saved_topic(topic.name));
  records::JsonRecord parser;
  return read_lines(file, topic.records, [&](std::string_view line, std::int64_t number) -> Outcome<bool> {
    auto record = parser.parse(line);
    if (record && (record->partition < 0 || record->partition >= topic.partitions))
      record = unexpected("the topic has no such partition");
    if (!record) return damaged_line(file, number, record.error());
    record->topic = topic.name;
    renaming_.apply(*record);
    return visit(*record);
  });
}

}  // namespace kontiki::backup
