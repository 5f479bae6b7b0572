#include "broker/intake/intake.h"

#include "broker/intake/recoding.h"
#include "broker/intake/rewrite.h"
#include "kafka/compression.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker::intake {
namespace {

bool has_row(std::uint16_t rows, std::size_t row) {
  return (rows >> row & 1) != 0;
}

UnderLoad under_load_of(std::uint16_t rows) {
  const auto checks = all_checks();
  for (std::size_t row = 0; row < checks.size(); ++row)
    if (has_row(rows, row) && checks[row].under_load == UnderLoad::kWait) return UnderLoad::kWait;
  return UnderLoad::kSkip;
}

// Producers send the records that a refusal does not name again. So the checks go on after a bad record, and the
// refusal has the bad records of them all.
std::optional<Refusal> run_checks(std::uint16_t rows, const OpenBatch& batch, const Arrival& arrival,
                                  Facts& facts) {
  const auto checks = all_checks();
  BadRecords bad;
  for (std::size_t row = 0; row < checks.size(); ++row) {
    auto refusal = has_row(rows, row) ? checks[row].run(batch, arrival, facts) : std::nullopt;
    if (refusal && refusal->records.empty() && bad.is_empty()) return refusal;
    if (refusal) bad.add(std::move(*refusal));
  }
  return std::move(bad).refusal();
}

// Gives the accepted batch its stored form. `rewritten` has no compression.
void pack(const OpenBatch& arrived, const std::optional<Slice>& rewritten, const Recoding& recoding,
          Accepted& accepted) {
  const RecordBatchView header = rewritten ? *RecordBatchView::parse(rewritten->bytes()) : arrived.header();
  const Codec codec = arrived.header().codec();
  Slice records = arrived.unpacked();
  if (header.codec() == Codec::kNone)
    records = rewritten.value_or(accepted.batch).sub(RecordBatchView::kHeaderBytes);
  const bool is_stored = accepted.admission.offset_count > 0;
  if (auto recoded =
          is_stored && recoding.is_needed() ? recoding.recode(header, records.bytes()) : std::nullopt)
    accepted.batch = std::move(*recoded);
  else if (rewritten)
    accepted.batch = kafka::compressed(*rewritten, codec);
  if (RecordBatchView::parse(accepted.batch.bytes())->codec() != Codec::kNone)
    accepted.unpacked = std::move(records);
}

}  // namespace

Outcome take_in(const Slice& batch, partition::Admission admission, CheckList checks, const Arrival& arrival,
                const Budget& budget) {
  const RecordBatchView header = *RecordBatchView::parse(batch.bytes());
  const std::uint16_t rows = checks.rows(arrival.origin, header.codec() != Codec::kNone);
  const Recoding recoding(header, checks.compression, arrival, budget);
  Accepted accepted{batch, std::move(admission)};
  if (rows == 0 && !recoding.is_needed()) return accepted;
  if (recoding.must_wait()) return Postponed{};

  const UnderLoad under_load = under_load_of(rows);
  const auto open = OpenBatch::unpack(batch, budget, recoding.is_needed() ? UnderLoad::kWait : under_load);
  if (!open && open.error() == OpenError::kDamaged)
    return Refusal{kafka::ErrorCode::kInvalidRecord, "the compressed records cannot be read"};
  if (!open && under_load == UnderLoad::kSkip) return accepted;
  if (!open && open.error() == OpenError::kOverBudget) return Postponed{};
  if (!open && arrival.origin == Origin::kMove) return accepted;
  if (!open)
    return Refusal{kafka::ErrorCode::kMessageTooLarge,
                   fmt::format("the batch has more than {} bytes without compression: send smaller ones",
                               budget.batch_bytes_max)};

  if (auto refusal = run_checks(rows, *open, arrival, accepted.facts)) {
    refusal->missed_schemas = accepted.facts.missed_schemas;
    return std::move(*refusal);
  }
  if (accepted.facts.settings_first) return Postponed{std::move(accepted.facts.settings_first)};
  // A moved batch changes only if it has repeats, and keeps the date of its arrival.
  const bool is_moved = arrival.origin == Origin::kMove;
  const bool stays = is_moved && (!accepted.facts.unique || accepted.facts.unique->records.empty());
  const std::int64_t date_ms = accepted.admission.max_timestamp;
  const auto rewritten = stays ? std::nullopt : rewrite(*open, accepted.facts, accepted.admission);
  if (is_moved) accepted.admission.max_timestamp = date_ms;
  pack(*open, rewritten, recoding, accepted);
  return accepted;
}

// The header of a compressed batch may be wrong although its records are right. No record is named then.
std::optional<Refusal> name_bad_records(const Slice& batch, const partition::Admission& refused,
                                        CheckList checks, const Arrival& arrival, const Budget& budget) {
  const auto open = OpenBatch::unpack(batch, budget, UnderLoad::kWait);
  if (!open && open.error() == OpenError::kOverBudget) return std::nullopt;
  Facts facts;
  auto named = open ? run_checks(checks.of_compressed, *open, arrival, facts) : std::nullopt;
  if (named && !named->records.empty()) return named;
  return Refusal{kafka::ErrorCode::kInvalidTimestamp, refused.message};
}

std::optional<ProducedRecords> answer_retry(const Slice& batch, const partition::Admission& stored,
                                            const Arrival& arrival, const Budget& budget) {
  const auto open = OpenBatch::unpack(batch, budget, UnderLoad::kWait);
  if (!open && open.error() == OpenError::kOverBudget) return std::nullopt;
  Facts facts;
  if (!open || check_structure(*open, arrival, facts))
    return ProducedRecords(1);  // it is not the batch that was sent before
  return records_of_retry(arrival.partition, *open, stored, unique_rule(arrival));
}

}  // namespace kontiki::broker::intake
