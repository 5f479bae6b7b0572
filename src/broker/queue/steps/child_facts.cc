#include "broker/queue/steps/child_facts.h"

#include "broker/queue/steps/step_facts.h"
#include "partition/children/child_fields.h"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

// Each kind says which jobs have a row, what its text is, and how the text goes into the kind's command.
struct CallRows {
  using Page = partition::CallPage;

  static std::optional<Offset> next(const partition::Partition& state, Offset from) {
    const auto name = state.calls().by_parent().lower_bound({from, 0});
    return name == state.calls().by_parent().end() ? std::nullopt : std::optional(name->first.first);
  }
  static Slice text_of(const partition::Partition& state, Offset job) {
    std::vector<partition::Call> calls = state.calls().page(job, 0).calls;
    for (partition::Call& call : calls) call.parent = Offset(0);
    ByteWriter out;
    write_fields(out, partition::StoredChildFields{}, calls);
    return out.take();
  }
  static bool add(const Slice& text, Offset job, Page& into) {
    std::vector<partition::Call> calls;
    ByteReader in(text.bytes());
    if (!read_fields(in, partition::StoredChildFields{}, calls) || !in.at_end()) return false;
    for (partition::Call& call : calls) {
      call.parent = job;
      into.calls.push_back(std::move(call));
    }
    return true;
  }
};

struct RowsOfChildren {
  using Page = partition::ChildPage;

  // A child whose parent's queue is gone is an ordinary job in the other cluster.
  static std::optional<Offset> next(const partition::Partition& state, Offset from) {
    const partition::Children& children = state.children();
    for (auto tie = children.open().lower_bound(from); tie != children.open().end(); ++tie)
      if (!children.family(tie->second.call)->is_orphaned) return tie->first;
    return std::nullopt;
  }
  static Slice text_of(const partition::Partition& state, Offset job) {
    const auto child = state.children().child_at(job);
    return encode_call_header(
        {child->call, child->row.number, child->row.awaits_steps, child->family.origin});
  }
  static bool add(const Slice& text, Offset job, Page& into) {
    const auto header = decode_call_header(text.bytes());
    if (!header) return false;
    if (into.calls.empty() || into.calls.back().call != header->call)
      into.calls.push_back({header->call, header->origin});
    into.calls.back().rows.push_back({header->number, job, header->resumes});
    return true;
  }
};

template <class Rows>
void list_rows_of_pipelines(const partition::Partition& state, kafka::FactPage& page) {
  std::size_t bytes = 0;
  for (auto job = Rows::next(state, Offset(page.from_offset)); job && job->value < page.end_offset;
       job = Rows::next(state, *job + 1)) {
    page.rows.push_back({job->value, job->value, {}, Rows::text_of(state, *job)});
    bytes += page.rows.back().text.size();
    if (page.rows.size() == kafka::FactPage::kUsualRows || bytes >= kFactTextBytes)
      page.end_offset = job->value + 1;
  }
}

template <class Rows>
bool take_rows_of_pipelines(const partition::Partition& state, const std::string& queue,
                            const kafka::FactPage& page, std::vector<partition::Command>& into) {
  // The value has the present text of a job, and the wanted one.
  std::map<Offset, std::pair<Slice, Slice>> jobs;
  for (auto job = Rows::next(state, Offset(page.from_offset)); job && job->value < page.end_offset;
       job = Rows::next(state, *job + 1))
    jobs[*job].first = Rows::text_of(state, *job);
  for (const kafka::JobFact& row : page.rows) {
    if (row.text.empty()) return false;
    if (const Offset job(row.first_offset); is_open_for_facts(state, queue, job)) jobs[job].second = row.text;
  }
  std::vector<typename Rows::Page> stretches;
  bool is_in_stretch = false;
  for (const auto& [job, texts] : jobs) {
    const bool follows_difference = std::exchange(is_in_stretch, texts.first != texts.second);
    if (!is_in_stretch) continue;
    if (!follows_difference) stretches.push_back({.group = queue, .from = job});
    stretches.back().to = job + 1;
    if (!texts.second.empty() && !Rows::add(texts.second, job, stretches.back())) return false;
  }
  for (auto& stretch : stretches) into.emplace_back(std::move(stretch));
  return true;
}

}  // namespace

void list_call_facts(const partition::Partition& state, kafka::FactPage& page) {
  list_rows_of_pipelines<CallRows>(state, page);
}

void list_child_facts(const partition::Partition& state, kafka::FactPage& page) {
  list_rows_of_pipelines<RowsOfChildren>(state, page);
}

bool take_call_facts(const partition::Partition& state, const std::string& queue, const kafka::FactPage& page,
                     std::vector<partition::Command>& into) {
  return take_rows_of_pipelines<CallRows>(state, queue, page, into);
}

bool take_child_facts(const partition::Partition& state, const std::string& queue,
                      const kafka::FactPage& page, std::vector<partition::Command>& into) {
  return take_rows_of_pipelines<RowsOfChildren>(state, queue, page, into);
}

}  // namespace kontiki::broker
