#include "kafka_client/schemas/record_decoder.h"

#include "kafka_client/schemas/sources.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <cstring>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kKeptSchemaBytesMax = 2u << 20;
constexpr std::size_t kKeptSchemaBytesMin = 8u << 10;  // counted for each one
constexpr std::size_t kDecodedAtOnceBytes = 1u << 20;
constexpr std::size_t kDecodedAtOnceMax = 256;
constexpr std::size_t kFailedDecodingBytes = 64u << 10;  // stands for its work
constexpr std::int64_t kMissedSchemaUs = 2 * coro::kSecondUs;

struct MarkedBytes {
  std::string_view mark;  // an id or a GUID; empty: none
  std::string_view data;
};

std::int32_t id_in_mark(std::string_view mark) {
  std::uint32_t id = 0;
  for (const char byte : mark) id = id << 8 | static_cast<unsigned char>(byte);
  return static_cast<std::int32_t>(id);
}

std::string name_of_mark(std::string_view mark) {
  if (mark.size() < sizeof(Uuid)) return std::to_string(id_in_mark(mark));
  return sasl::to_hex(mark).insert(20, 1, '-').insert(16, 1, '-').insert(12, 1, '-').insert(8, 1, '-');
}

// The byte 0 and an id, or the byte 1 and a GUID. A small number of eight bytes looks like the id 0.
MarkedBytes split_mark(std::string_view bytes) {
  const std::size_t size = bytes.starts_with('\0')   ? sizeof(std::int32_t)
                           : bytes.starts_with('\1') ? sizeof(Uuid)
                                                     : 0;
  if (size == 0 || bytes.size() <= size || (size < sizeof(Uuid) && id_in_mark(bytes.substr(1, size)) <= 0))
    return {};
  return {bytes.substr(1, size), bytes.substr(1 + size)};
}

// A header also holds Protobuf's message indexes. They go to `indexes`.
MarkedBytes marked_part(const records::RecordView& record, bool is_key, std::string_view& indexes) {
  const auto& bytes = is_key ? record.key : record.value;
  if (!bytes) return {};
  MarkedBytes in_header;
  for (const auto& [name, value] : record.headers)
    if (name == (is_key ? "__key_schema_id" : "__value_schema_id"))
      in_header = split_mark(value.value_or(""));
  indexes = in_header.data;
  return in_header.mark.empty() ? split_mark(*bytes) : MarkedBytes{in_header.mark, *bytes};
}

}  // namespace

std::string_view schema_mark_of(const records::RecordView& record, bool is_key) {
  std::string_view indexes;
  return marked_part(record, is_key, indexes).mark;
}

// A key or a value with its schema.
struct RecordDecoder::Piece {
  FetchedRef fetched;
  std::string_view indexes;
  std::string_view data;

  records::Decoded::Part decoded() const {
    if (!fetched) return {};
    if (!fetched->parsed) return {fetched->name, "", fetched->parsed.error()};
    auto text = (*fetched->parsed)->decode(std::string(indexes).append(data));
    if (text) return {fetched->name, std::move(*text), ""};
    return {fetched->name, "",
            fmt::format("Schema {} cannot decode the bytes: {}.", fetched->name, text.error())};
  }
};

Task<std::deque<records::Decoded>> RecordDecoder::decode_some(std::span<const records::RecordView> views) {
  std::vector<Piece> pieces;  // a key, then its value
  bool has_marks = false;
  for (std::size_t i = 0; i < 2 * std::min(views.size(), kDecodedAtOnceMax); ++i) {
    Piece piece;
    const MarkedBytes marked = marked_part(views[i / 2], i % 2 == 0, piece.indexes);
    piece.data = marked.data;
    if (!marked.mark.empty()) {
      piece.fetched = kept(marked.mark);
      if (!piece.fetched && i >= 2) break;
      if (!piece.fetched) piece.fetched = co_await fetch(marked.mark);
      has_marks = true;
    }
    pieces.push_back(std::move(piece));
  }
  std::deque<records::Decoded> decoded;
  const std::function<Outcome<>()> work = [&pieces, &decoded]() -> Outcome<> {
    for (std::size_t i = 0, bytes = 0; i + 1 < pieces.size() && bytes < kDecodedAtOnceBytes; i += 2) {
      decoded.push_back({pieces[i].decoded(), pieces[i + 1].decoded()});
      for (const auto* part : {&decoded.back().key, &decoded.back().value})
        bytes += part->error.empty() ? part->text.size() : kFailedDecodingBytes;
    }
    return {};
  };
  if (has_marks)
    co_await work_on(work);
  else
    decoded.resize(pieces.size() / 2);
  co_return decoded;
}

RecordDecoder::FetchedRef RecordDecoder::kept(std::string_view mark) const {
  const auto found = kept_.find(mark);
  return found != kept_.end() && client_.loop().now_us() < found->second->until_us ? found->second : nullptr;
}

Task<RecordDecoder::FetchedRef> RecordDecoder::fetch(std::string_view mark) {
  const auto fetched = std::make_shared<Fetched>();
  fetched->name = name_of_mark(mark);
  if (outage_ && client_.loop().now_us() < outage_->until_us) {
    fetched->parsed = outage_->parsed;
    co_return FetchedRef(fetched);
  }
  Uuid guid;
  std::memcpy(guid.bytes.data(), mark.data(), mark.size());
  const Task<schema::Source> asking =
      mark.size() == sizeof guid ? schema_source(client_, guid) : schema_source(client_, id_in_mark(mark));
  const Outcome<schema::Source> source = co_await attempt(asking);
  std::size_t bytes = kKeptSchemaBytesMin;
  if (source) {
    bytes += source->text.size();
    for (const schema::Referenced& one : source->references) bytes += one.text.size();
    const std::function<Outcome<>()> work = [&source, &fetched]() -> Outcome<> {
      if (auto parsed = schema::parse(*source, schema::Age::kKnown))
        fetched->parsed = std::move(*parsed);
      else
        fetched->parsed =
            unexpected(fmt::format("Schema {} is not valid: {}.", fetched->name, parsed.error().message));
      return {};
    };
    co_await work_on(work);
  } else {
    const Problem& problem = source.error();
    const bool is_outage =
        problem.passes() || problem.code == Code::kUnavailable || problem.code == Code::kNotLoggedIn;
    if (is_outage && on_outage_ == OnOutage::kFail) co_await unexpected(problem);
    fetched->parsed =
        unexpected(problem.status() == 404 ? fmt::format("The registry has no schema {}.", fetched->name)
                                           : problem.message);
    fetched->until_us = client_.loop().now_us() + kMissedSchemaUs;
    if (is_outage) outage_ = fetched;
  }
  if (kept_bytes_ > kKeptSchemaBytesMax && kept_.size() > 1) {
    kept_.clear();
    kept_bytes_ = 0;
  }
  kept_bytes_ += bytes;
  kept_[std::string(mark)] = fetched;
  co_return FetchedRef(fetched);
}

Task<> RecordDecoder::work_on(const std::function<Outcome<>()>& work) {
  if (!run_aside_) {
    co_await work();
    co_return;
  }
  const Task<> working = coro::aside(client_.loop().executor, run_aside_, work);
  co_await working;
}

}  // namespace kontiki::kafka_client
