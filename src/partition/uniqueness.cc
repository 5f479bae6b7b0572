#include "partition/uniqueness.h"

#include "partition/id_fields.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace kontiki::partition {
namespace {

std::pair<Offset, IdRule> order_in_page(const KeptId& id) {
  return {id.offset, id.rule};
}

}  // namespace

bool IdPage::is_valid() const {
  const auto fits = [this](const KeptId& id) {
    return from <= id.offset && id.offset < to && id.rule <= IdRule::kToken &&
           !(is_until(id.rule) && group.empty());
  };
  return Offset(0) <= from && from <= to && std::ranges::all_of(ids, fits) &&
         std::ranges::adjacent_find(ids, std::greater_equal(), order_in_page) == ids.end();
}

void IdPage::write(ByteWriter& out) const {
  write_fields(out, IdFields{}, from, to, group, ids);
}

bool IdPage::read(ByteReader& in) {
  *this = IdPage();
  return read_fields(in, IdFields{}, from, to, group, ids) && is_valid();
}

IdPage Uniqueness::page(Offset from, Offset to, std::size_t count_max) const {
  const std::size_t of_each = std::max<std::size_t>(count_max / 3, 1);
  IdPage found{from, to, until.group(), {}};
  found.to = applied.list(from, found.to, of_each, IdRule::kForTime, found.ids);
  found.to = until.list(from, found.to, of_each, found.ids);
  found.to = tokens.list(from, found.to, of_each, IdRule::kToken, found.ids);
  std::erase_if(found.ids, [&](const KeptId& id) { return id.offset >= found.to; });
  std::ranges::sort(found.ids, {}, order_in_page);
  return found;
}

void Uniqueness::add_pending(const UniqueJobs& jobs, Offset base_offset, ProducerId transaction) {
  pending.add(jobs.ids, jobs.at_ms, base_offset, transaction);
  pending_tokens.add(jobs.more.tokens, jobs.at_ms, base_offset, transaction);
}

void Uniqueness::forget_pending_below(Offset offset) {
  pending.forget_below(offset);
  pending_tokens.forget_below(offset);
}

void Uniqueness::apply(const UniqueJobs& jobs) {
  applied.forget_below(jobs.forget_below);
  until.forget_in(Offset(0), jobs.more.free_below);
  tokens.forget_below(jobs.more.forget_tokens_below);
  if (jobs.has_batch) announced = jobs;
}

void Uniqueness::add(const UniqueJobs& jobs, Offset base_offset, ProducerId transaction,
                     const share::Groups& groups) {
  tokens.add(jobs.more.tokens, jobs.at_ms, base_offset, transaction);
  tokens.keep_newest(kAddTokensMax);
  if (!is_until(jobs.more.rule)) return applied.add(jobs.ids, jobs.at_ms, base_offset, transaction);
  const share::Window* window = groups.find(jobs.more.group);
  for (const UniqueJobs::Id& id : jobs.ids)
    until.add({base_offset + std::int64_t{id.place}, id.hash, jobs.more.rule, 0, transaction},
              jobs.more.group, window);
}

void Uniqueness::replace(const IdPage& replacing, Offset end, const share::Groups& groups,
                         const Transactions& transactions) {
  std::vector<KeptId> timed, its_tokens;
  const share::Window* window = groups.find(replacing.group);
  until.forget_in(replacing.from, replacing.to);
  for (KeptId id : replacing.ids) {
    if (id.offset >= end) break;
    // The transaction may have ended since the page was read.
    if (id.transaction != kNoProducer &&
        transactions.first_offset(id.transaction).value_or(end) > id.offset) {
      if (transactions.is_aborted(id.transaction, id.offset)) continue;
      id.transaction = kNoProducer;
    }
    if (!is_until(id.rule))
      (id.rule == IdRule::kToken ? its_tokens : timed).push_back(id);
    else if (until.size() < kUniqueIdsMax)
      until.add(id, replacing.group, window);
  }
  applied.replace(replacing.from, replacing.to, timed);
  applied.keep_newest(kUniqueIdsMax);
  tokens.replace(replacing.from, replacing.to, its_tokens);
  tokens.keep_newest(kAddTokensMax);
}

void Uniqueness::follow(const share::Change& change, const share::Groups& groups) {
  if (change.group != until.group()) return;
  if (const share::Window* window = groups.find(change.group)) until.follow(change, *window);
}

void Uniqueness::end_transaction(ProducerId producer, Offset first_offset, bool aborts) {
  applied.end_transaction(producer, first_offset, aborts);
  until.end_transaction(producer, first_offset, aborts);
  tokens.end_transaction(producer, first_offset, aborts);
}

void Uniqueness::cancel(const std::vector<Offset>& jobs) {
  applied.forget(jobs);
  for (const Offset job : jobs) until.forget_in(job, job + 1);
}

void Uniqueness::delete_below(Offset offset) {
  applied.forget_below(offset);
  until.forget_in(Offset(0), offset);
}

void Uniqueness::lose(Offset from, Offset to) {
  until.forget_in(from, to);
  tokens.replace(from, to, {});
}

void Uniqueness::write(ByteWriter& out) const {
  write_fields(out, IdFields{}, applied, announced);
}

bool Uniqueness::read(ByteReader& in) {
  return read_fields(in, IdFields{}, applied, announced) && (!announced || announced->has_batch);
}

void Uniqueness::write_more(ByteWriter& out) const {
  write_fields(out, IdFields{}, until, tokens);
  if (announced) write_fields(out, IdFields{}, announced->more);
}

bool Uniqueness::read_more(ByteReader& in) {
  return read_fields(in, IdFields{}, until, tokens) &&
         (!announced || read_fields(in, IdFields{}, announced->more));
}

}  // namespace kontiki::partition
