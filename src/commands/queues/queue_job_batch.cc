#include "commands/queues/queue_job_batch.h"

#include "commands/common/common_flags.h"
#include "kafka_client/jobs/job_batches.h"
#include "kafka_client/jobs/job_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

struct JobBatchOptions {
  std::string queue;
  std::string name;
  bool shows_results = false;
  std::int32_t count = 100;
  std::string cursor;
  bool json = false;
};

void print_batch_table(Io& io, const std::vector<kafka_client::JobBatchCounts>& batches) {
  Table table({"batch", "total", "unfinished", "accepted", "failed"});
  for (const kafka_client::JobBatchCounts& batch : batches)
    table.add({printable(batch.name), number_text(batch.total()), number_text(batch.unfinished),
               number_text(batch.accepted), number_text(batch.failed)});
  table.print(io.out);
}

Outcome<void> print_all_batches(Io& io, Session& session, const kafka_client::Queue& queue,
                                const JobBatchOptions& options) {
  kafka_client::JobBatchPage all{.cursor = options.cursor};
  do {
    const auto left = static_cast<std::int32_t>(options.count - std::ssize(all.batches));
    auto page = session.run(kafka_client::list_batches(session.client(), queue, left, all.cursor));
    if (!page) return unexpected(page.error());
    std::ranges::move(page->batches, std::back_inserter(all.batches));
    all.cursor = std::move(page->cursor);
  } while (std::ssize(all.batches) < options.count && !all.cursor.empty());
  if (options.json)
    print_json(io.out, kafka_client::batches_json(all));
  else if (all.batches.empty())
    fmt::print(io.out, "no batches\n");
  else
    print_batch_table(io, all.batches);
  if (!options.json && !all.cursor.empty())
    fmt::print(io.out, "--cursor {} shows the next ones\n", all.cursor);
  return {};
}

void print_member_result(Io& io, const kafka_client::MemberResult& member) {
  std::string result = member.result ? std::string(member.result->text()) : "-";
  if (result.ends_with('\n')) result.pop_back();
  fmt::print(io.out, "{}\t{}\t{}\n", member.offset,
             member.id ? printable(kafka_client::text_or_hex(member.id->text())) : "-",
             printable(member.error.empty() ? result : "no result: " + member.error));
}

// A batch may have a million members, so each page is written as it comes.
Outcome<void> print_batch_results(Io& io, Session& session, const kafka_client::Queue& queue,
                                  const JobBatchOptions& options) {
  std::string cursor;
  std::size_t missing = 0;
  std::set<std::string> unique_ids;
  do {
    auto page = session.run(kafka_client::list_batch_results(session.client(), queue, options.name,
                                                             kafka_client::kBatchRowsMax, cursor));
    if (!page) return unexpected(page.error());
    for (const kafka_client::MemberResult& member : page->results) {
      if (member.is_unique && member.id && !unique_ids.emplace(member.id->text()).second) continue;
      if (options.json)
        print_json(io.out, kafka_client::member_result_json(member));
      else
        print_member_result(io, member);
      if (!member.error.empty()) ++missing;
    }
    cursor = std::move(page->cursor);
  } while (!cursor.empty());
  if (missing == 0) return {};
  return failed(ExitCode::kRefused,
                fmt::format("the batch '{}' lacks the result of {}", printable(options.name),
                            count_of(missing, "accepted member")));
}

Outcome<void> run_queue_batch(Io& io, Session& session, const JobBatchOptions& options) {
  const auto queue = session.run(kafka_client::find_queue(session.client(), options.queue),
                                 fmt::format("find the queue '{}'", options.queue));
  if (!queue) return unexpected(queue.error());
  if (options.name.empty()) return print_all_batches(io, session, *queue, options);
  if (options.shows_results) return print_batch_results(io, session, *queue, options);
  const auto batch = session.run(kafka_client::find_batch(session.client(), *queue, options.name));
  if (!batch) return unexpected(batch.error());
  if (options.json)
    print_json(io.out, kafka_client::batch_json(*batch));
  else
    print_batch_table(io, {*batch});
  return {};
}

}  // namespace

void add_queue_batch_command(Syntax queue) {
  const Syntax command = queue.command("batch", "List the batches of a queue, or show one of them",
                                       "kontiki queue batch docs\n"
                                       "kontiki queue batch docs import-7\n"
                                       "kontiki queue batch docs import-7 --results --json");
  JobBatchOptions& options = runs_connected(command, run_queue_batch);
  command.name("QUEUE", options.queue, "name of the queue").required();
  const cli::Flag name = command.name("NAME", options.name, "name of the batch (default: all, newest first)");
  command
      .boolean("--results", options.shows_results,
               "write the offset, id and result of each accepted member on a line")
      .needs(name);
  command.number("-n,--count N", options.count, 1, 1'000'000, "list this many batches (default 100)")
      .excludes(name);
  command.name("--cursor TEXT", options.cursor, "go on behind the list that ended with this cursor")
      .excludes(name);
  command.json(options.json);
}

}  // namespace kontiki::commands
