#include "transaction/transactions.h"

#include "base/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::transaction {
namespace {

constexpr std::uint8_t kCommandVersion = 1;
enum class Kind : std::uint8_t { kPut = 1, kRemove = 2, kLongPut = 3 };  // never renumber

constexpr std::uint32_t kMagic = 0x5354504B;  // "KPTS"
constexpr std::uint16_t kSnapshotVersion = 1;
constexpr std::uint16_t kLongSnapshotVersion = 2;
constexpr std::size_t kTransactionBytesMin = 8 + 2 + 8 + 2 + 4 + 1 + 8 + 4 + 8 + 8;

// Whether it has fields of level 5. Without them it is written in the short form, which older releases read.
bool needs_long_form(const Transaction& transaction) {
  return transaction.is_version2 || transaction.earlier;
}

void write(ByteWriter& out, const std::set<LogId>& participants) {
  out.fixed(static_cast<std::uint32_t>(participants.size()));
  for (const LogId log_id : participants) out.fixed(log_id.value);
}

bool read(ByteReader& in, std::set<LogId>& participants) {
  const std::size_t count = in.count(8);
  for (std::size_t i = 0; i < count; ++i)
    if (!participants.insert(LogId(in.fixed<std::uint64_t>())).second) return false;
  return true;
}

void write(ByteWriter& out, const Transaction& transaction, bool is_long) {
  out.fixed(transaction.producer.value);
  out.fixed(transaction.epoch);
  out.fixed(transaction.last_producer.value);
  out.fixed(transaction.last_epoch);
  out.fixed(transaction.timeout_ms);
  out.fixed(static_cast<std::uint8_t>(transaction.state));
  out.fixed(transaction.number);
  write(out, transaction.participants);
  out.fixed(transaction.begin_ms);
  out.fixed(transaction.change_ms);
  if (!is_long) return;
  out.fixed(static_cast<std::uint8_t>(transaction.is_version2));
  out.fixed(static_cast<std::uint8_t>(transaction.earlier.has_value()));
  if (!transaction.earlier) return;
  write_event(out, transaction.earlier->event);
  write(out, transaction.earlier->participants);
}

bool read_long_fields(ByteReader& in, Transaction& transaction) {
  transaction.is_version2 = in.fixed<std::uint8_t>() != 0;
  if (in.fixed<std::uint8_t>() == 0) return true;
  Ending& earlier = transaction.earlier.emplace(Ending{});
  return read_event(in, earlier.event) && !earlier.event.is_begin() && read(in, earlier.participants);
}

bool read(ByteReader& in, Transaction& transaction, bool is_long) {
  transaction.producer = ProducerId(in.fixed<std::int64_t>());
  transaction.epoch = in.fixed<std::int16_t>();
  transaction.last_producer = ProducerId(in.fixed<std::int64_t>());
  transaction.last_epoch = in.fixed<std::int16_t>();
  transaction.timeout_ms = in.fixed<std::int32_t>();
  const auto state = in.fixed<std::uint8_t>();
  transaction.state = static_cast<State>(state);
  transaction.number = in.fixed<std::uint64_t>();
  if (!read(in, transaction.participants)) return false;
  transaction.begin_ms = in.fixed<std::int64_t>();
  transaction.change_ms = in.fixed<std::int64_t>();
  if (is_long && !read_long_fields(in, transaction)) return false;
  return in.ok() && transaction.change_ms >= 0 && state >= 1 &&
         state <= static_cast<std::uint8_t>(State::kCompleteAbort);
}

std::size_t bytes_of(const std::string& id, const Transaction& transaction) {
  constexpr std::size_t kNodeBytes = 40;  // of a set
  const std::size_t earlier = transaction.earlier ? transaction.earlier->participants.size() : 0;
  return id.size() + sizeof(Transactions::Map::value_type) +
         (transaction.participants.size() + earlier) * (kNodeBytes + sizeof(LogId));
}

}  // namespace

Slice encode(const Command& command) {
  ByteWriter out;
  out.fixed(kCommandVersion);
  if (const auto* put = std::get_if<Put>(&command)) {
    const bool is_long = needs_long_form(put->transaction);
    out.fixed(static_cast<std::uint8_t>(is_long ? Kind::kLongPut : Kind::kPut));
    out.text(put->id);
    write(out, put->transaction, is_long);
  } else {
    out.fixed(static_cast<std::uint8_t>(Kind::kRemove));
    out.text(std::get<Remove>(command).id);
  }
  return out.take();
}

std::optional<Command> decode(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kCommandVersion) return std::nullopt;
  std::optional<Command> command;
  switch (const auto kind = static_cast<Kind>(in.fixed<std::uint8_t>())) {
    case Kind::kPut:
    case Kind::kLongPut: {
      Put put{.id = in.text(), .transaction = {}};
      if (read(in, put.transaction, kind == Kind::kLongPut)) command = std::move(put);
      break;
    }
    case Kind::kRemove:
      command = Remove{in.text()};
      break;
  }
  return in.at_end() ? command : std::nullopt;
}

void Transactions::apply(const Entry& entry) {
  CHECK(entry.header.index == applied_ + 1, "entries are applied in order, without gaps");
  applied_ = entry.header.index;
  if (entry.header.kind == EntryKind::kTermStart) started_term_ = entry.header.term;
  if (entry.header.kind != EntryKind::kCommand) return;
  auto command = decode(entry.payload.bytes());
  if (!command)
    fatal(
        Reason::kDataMismatch,
        fmt::format("the log of a transaction coordinator holds a command that this version cannot read at "
                    "index {} (term {}); it was written by a newer Kontiki: run that version or a later one "
                    "on this node",
                    entry.header.index.value, entry.header.term.value));
  if (auto* now = std::get_if<Put>(&*command))
    put(std::move(now->id), std::move(now->transaction));
  else
    remove(std::get<Remove>(*command).id);
}

void Transactions::put(std::string id, Transaction transaction) {
  remove(id);
  bytes_ += bytes_of(id, transaction);
  all_.emplace(std::move(id), std::move(transaction));
}

void Transactions::remove(const std::string& id) {
  const auto it = all_.find(id);
  if (it == all_.end()) return;
  bytes_ -= bytes_of(id, it->second);
  all_.erase(it);
}

const Transaction* Transactions::find(std::string_view id) const {
  const auto it = all_.find(id);
  return it == all_.end() ? nullptr : &it->second;
}

Slice Transactions::snapshot() const {
  const bool is_long = std::ranges::any_of(all_, [](const auto& one) { return needs_long_form(one.second); });
  ByteWriter out = begin_saved_state(kMagic, is_long ? kLongSnapshotVersion : kSnapshotVersion);
  out.fixed(applied_.value);
  out.fixed(started_term_.value);
  out.fixed(static_cast<std::uint32_t>(all_.size()));
  for (const auto& [id, transaction] : all_) {
    out.text(id);
    write(out, transaction, is_long);
  }
  return end_saved_state(std::move(out));
}

Result<void, RestoreError> Transactions::restore(Bytes snapshot) {
  auto saved = open_saved_state(snapshot, kMagic, kLongSnapshotVersion);
  if (!saved) return unexpected(saved.error());
  Transactions restored;
  if (!restored.read_state(saved->in, saved->version)) return unexpected(RestoreError::kDamaged);
  *this = std::move(restored);
  return {};
}

bool Transactions::read_state(ByteReader& in, std::uint16_t version) {
  applied_ = Index(in.fixed<std::uint64_t>());
  started_term_ = Term(in.fixed<std::uint64_t>());
  const std::size_t count = in.count(4 + kTransactionBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    std::string id = in.text();
    Transaction transaction;
    if (!read(in, transaction, version >= kLongSnapshotVersion) || all_.contains(id)) return false;
    put(std::move(id), std::move(transaction));
  }
  return in.at_end();
}

}  // namespace kontiki::transaction
