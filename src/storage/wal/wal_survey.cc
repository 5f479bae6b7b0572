#include "storage/wal/wal_survey.h"

#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/repair/lenient_read.h"
#include "storage/wal/flush_mark.h"
#include "storage/wal/wal_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

namespace kontiki::storage {
namespace {

struct SurveyedBatch {
  WalBatchHeader header;
  std::uint64_t at = 0;
  std::optional<Slice> body = {};  // none: it is not intact
};

struct SurveyedFile {
  std::uint64_t number = 0;
  std::optional<WalFileHeader> header = {};  // none: it is damaged
  std::vector<SurveyedBatch> batches = {};   // their sequences rise
  std::uint64_t synced_below = 0;            // as its headers prove, or the FlushMark
  std::uint64_t unreadable_end = 0;
};

// Only a header of this store passes its checksum, and bytes of the file's earlier use have smaller sequences.
void find_batches(const Slice& bytes, const Uuid& store, SurveyedFile& file) {
  std::uint64_t next = file.header ? file.header->first_sequence : 0;
  file.synced_below = next;
  for (std::size_t at = kWalFileHeaderBytes; at < bytes.size();) {
    const auto header = decode_batch_header(bytes.bytes().subspan(at), store);
    if (!header || header->sequence < next || header->synced_below > header->sequence ||
        header->first_file > file.number) {
      at += kWalAlignment;
      continue;
    }
    SurveyedBatch batch{.header = *header, .at = at};
    if (header->body_bytes <= bytes.size() - at - kWalBatchHeaderBytes) {
      const Slice body = bytes.sub(at + kWalBatchHeaderBytes, header->body_bytes);
      if (crc32c(body.bytes()) == header->body_crc) batch.body = body;
    }
    file.batches.push_back(std::move(batch));
    file.synced_below = std::max(file.synced_below, header->synced_below);
    next = header->sequence + 1;
    at += batch_bytes(*header);
  }
}

// The newest file ends before the first flaw among the batches that nothing proves to be synced.
void drop_torn_end(SurveyedFile& file) {
  std::uint64_t next = file.synced_below;
  const auto torn = std::ranges::find_if(file.batches, [&](const SurveyedBatch& batch) {
    return batch.header.sequence >= file.synced_below && (batch.header.sequence != next++ || !batch.body);
  });
  file.batches.erase(torn, file.batches.end());
}

class WalSurveyor {
 public:
  WalSurveyor(env::Disk& disk, const std::string& dir, const WalVisitor& visitor)
      : disk_(disk), dir_(dir), visitor_(visitor) {}

  Result<SurveyedWal, Error> run(std::optional<Uuid> store);

 private:
  Result<std::vector<std::uint64_t>, Error> list();
  Result<LenientBytes, Error> read(std::uint64_t number, std::size_t bytes);
  Result<SurveyedFile, Error> load(std::uint64_t number);
  void visit(const SurveyedFile& file);
  void visit(const SurveyedFile& file, const SurveyedBatch& batch);
  void check_end(const SurveyedFile& newest);
  void note_damage(std::uint64_t number, std::uint64_t byte, std::string_view what);
  void lose_batches(const std::optional<std::vector<TouchedLog>>& touched, std::string_view what);

  env::Disk& disk_;
  const std::string& dir_;
  const WalVisitor& visitor_;
  SurveyedWal out_;
  std::set<std::uint64_t> lists_;  // files that have one

  // Behind the last intact batch.
  std::optional<std::uint64_t> next_;  // the sequence
  std::optional<std::uint32_t> previous_crc_;
  std::uint64_t file_ = 0;
  std::uint64_t byte_ = kWalFileHeaderBytes;
};

Result<std::vector<std::uint64_t>, Error> WalSurveyor::list() {
  const auto names = disk_.list(dir_);
  if (!names && names.error() != env::DiskError::kNotFound)
    return unexpected(io_error("list", dir_, names.error()));
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    if (const auto number = parse_number_name(name, ".wal")) numbers.push_back(*number);
    if (const auto number = parse_number_name(name, ".list")) lists_.insert(*number);
    const auto any = parse_number_name(name.substr(0, name.find('.')), "");
    out_.next_file = std::max(out_.next_file, any.value_or(0) + 1);
  }
  return numbers;
}

Result<LenientBytes, Error> WalSurveyor::read(std::uint64_t number, std::size_t bytes) {
  const std::string path = wal_path(dir_, number);
  const auto file = disk_.open(path, env::OpenMode::kRead);
  if (!file) return unexpected(io_error("open", path, file.error()));
  return read_leniently(**file, {.path = path, .at = 0, .bytes = bytes});
}

Result<SurveyedFile, Error> WalSurveyor::load(std::uint64_t number) {
  const auto content = read(number, std::numeric_limits<std::size_t>::max());
  if (!content) return unexpected(content.error());
  SurveyedFile file{.number = number,
                    .header = decode_file_header(content->bytes.bytes()),
                    .unreadable_end = content->unreadable_end};
  if (file.unreadable_end != 0) note_damage(number, file.unreadable_end - 1, "the device has lost a page");
  if (file.header && !is_known_wal(file.header->version))
    return unexpected(other_format(wal_path(dir_, number), file.header->version, kWalVersionOfNotes));
  if (file.header && (file.header->store != out_.store || file.header->number != number)) {
    note_damage(number, 16, "the file belongs to another store or carries another number");
    return SurveyedFile{.number = number};
  }
  if (!file.header) note_damage(number, 0, "the file header does not match its checksum");
  if (file.header) out_.version = std::max(out_.version, file.header->version);
  out_.is_version_known |= file.header.has_value();
  find_batches(content->bytes, out_.store, file);
  if (!file.batches.empty())
    out_.next_sequence = std::max(out_.next_sequence, file.batches.back().header.sequence + 1);
  out_.next_sequence = std::max(out_.next_sequence, file.synced_below);
  return file;
}

void WalSurveyor::note_damage(std::uint64_t number, std::uint64_t byte, std::string_view what) {
  const std::string path = wal_path(dir_, number);
  out_.damage.push_back(damaged(path, byte, what).message);
  if (!lists_.contains(number) && std::ranges::count(out_.damaged_files, path) == 0)
    out_.damaged_files.push_back(path);
}

void WalSurveyor::lose_batches(const std::optional<std::vector<TouchedLog>>& touched, std::string_view what) {
  note_damage(file_, byte_, what);
  visitor_.hole(touched);
}

void WalSurveyor::visit(const SurveyedFile& file) {
  if (!next_ && file.header) next_ = file.header->first_sequence;
  if (!next_ && !file.batches.empty() && file.batches.front().at == kWalFileHeaderBytes)
    next_ = file.batches.front().header.sequence;
  if (!next_) next_ = 0;  // no batch has this sequence, so a hole comes first
  if (file.header && file.header->first_sequence == next_) {
    file_ = file.number;
    byte_ = kWalFileHeaderBytes;
  }
  for (const SurveyedBatch& batch : file.batches) visit(file, batch);
}

void WalSurveyor::visit(const SurveyedFile& file, const SurveyedBatch& batch) {
  const WalBatchHeader& header = batch.header;
  if (!batch.body || header.sequence < *next_) return;
  if (header.sequence == *next_ && previous_crc_.value_or(header.previous_crc) != header.previous_crc) return;
  std::vector<WalRecord> records;
  std::vector<TouchedLog> touched;
  const auto take = [&](WalRecord&& record) {
    if (record.type == RecordType::kTouched) touched.push_back(touched_of(record));
    records.push_back(std::move(record));
  };
  if (!decode_records(*batch.body, header.records, take)) return;
  const bool has_notes = file.header ? file.header->version >= kWalVersionOfNotes : !touched.empty();
  if (has_notes) out_.version = kWalVersionOfNotes;
  if (header.sequence > *next_) {
    const bool is_listed = has_notes && *next_ != 0 && header.sequence == *next_ + 1;
    if (file_ != file.number && batch.at > kWalFileHeaderBytes)
      note_damage(file.number, kWalFileHeaderBytes, "a batch is not intact");
    lose_batches(is_listed ? std::optional(touched) : std::nullopt,
                 fmt::format("batch {} is not intact, and had been synced", *next_));
  }
  for (WalRecord& record : records) visitor_.record(std::move(record), out_.version >= kWalVersionOfNotes);
  next_ = header.sequence + 1;
  previous_crc_ = header.header_crc;
  file_ = file.number;
  byte_ = batch.at + batch_bytes(header);
}

void WalSurveyor::check_end(const SurveyedFile& newest) {
  if (newest.synced_below > *next_)
    return lose_batches(std::nullopt, fmt::format("batch {} is not intact, and had been synced", *next_));
  const bool is_reached = newest.header || (file_ == newest.number && previous_crc_);
  const std::uint64_t end = file_ == newest.number ? byte_ : 0;
  if (!is_reached || newest.unreadable_end > end)
    lose_batches(std::nullopt, "the end of the log is not known");
}

Result<SurveyedWal, Error> WalSurveyor::run(std::optional<Uuid> store) {
  auto numbers = list();
  if (!numbers) return unexpected(numbers.error());
  for (auto number = numbers->rbegin(); !store && number != numbers->rend(); ++number) {
    const auto head = read(*number, kWalFileHeaderBytes);
    if (!head) return unexpected(head.error());
    if (const auto header = decode_file_header(head->bytes.bytes())) store = header->store;
  }
  out_.store = store.value_or(Uuid());
  // Only a store with notes has a mark, even if its files with notes are lost.
  if (has_flush_mark(disk_, dir_)) out_.version = kWalVersionOfNotes;
  if (numbers->empty()) {
    lose_batches(std::nullopt, "the write-ahead log has no file");
    return std::move(out_);
  }
  auto newest = load(numbers->back());
  if (!newest) return unexpected(newest.error());
  const auto flushed_below = read_flush_mark(disk_, dir_, out_.store);
  if (!flushed_below) return unexpected(flushed_below.error());
  newest->synced_below = std::max(newest->synced_below, *flushed_below);
  drop_torn_end(*newest);
  std::uint64_t needed = newest->header ? newest->header->first_file : 0;
  for (const SurveyedBatch& batch : newest->batches) needed = std::max(needed, batch.header.first_file);
  numbers->pop_back();
  std::erase_if(*numbers, [&](std::uint64_t number) { return number < needed; });
  file_ = needed;
  if ((numbers->empty() ? newest->number : numbers->front()) > needed)
    lose_batches(std::nullopt, "the file is missing");
  for (const std::uint64_t number : *numbers) {
    const auto file = load(number);
    if (!file) return unexpected(file.error());
    visit(*file);
  }
  visit(*newest);
  check_end(*newest);
  return std::move(out_);
}

}  // namespace

Result<SurveyedWal, Error> survey_wal(env::Disk& disk, const std::string& dir, std::optional<Uuid> store,
                                      const WalVisitor& visitor) {
  return WalSurveyor(disk, dir, visitor).run(store);
}

}  // namespace kontiki::storage
