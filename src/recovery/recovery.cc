#include "recovery/recovery.h"

#include "recovery/borrow.h"
#include "recovery/copies.h"
#include "recovery/folder.h"
#include "recovery/lost_metadata.h"
#include "recovery/planner.h"
#include "recovery/rewrite_folder.h"
#include "storage/file_swap.h"
#include "storage/repair/recover_advice.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::recovery {
namespace {

// The case of a run that was interrupted in this folder.
Outcome<std::optional<Case>> unfinished_case(env::Disk& disk, const std::string& dir) {
  std::string path = case_path(dir);
  if (const auto file = disk.open(path, env::OpenMode::kRead);
      !file && file.error() == env::DiskError::kNotFound) {
    if (!storage::FileSwap::is_pending(disk, staging_in(dir))) return std::nullopt;
    path = staging_in(dir) + "/" + kReportsName;
  }
  const auto bytes = storage::read_whole_file(disk, path);
  if (!bytes) return failed(bytes.error());
  auto the_case = decode_case(bytes->bytes());
  if (!the_case)
    return failed(Problem::Kind::kDamaged, fmt::format("{} is damaged, or from a newer Kontiki", path));
  return the_case;
}

Outcome<Report> report_of(env::Disk& disk, const std::string& dir) {
  const auto folder = Folder::open(disk, dir);
  auto made = folder ? folder->report() : unexpected(folder.error());
  if (made) add_stand_in_metadata(*folder, *made);
  return made;
}

// Sorts the reports, and takes each broker once.
Outcome<void> put_in_order(Case& the_case) {
  std::vector<Report>& reports = the_case.reports;
  std::ranges::sort(reports, {}, &Report::broker);
  reports.erase(std::unique(reports.begin(), reports.end()), reports.end());
  const auto twin = std::ranges::adjacent_find(reports, {}, &Report::broker);
  if (twin == reports.end()) return {};
  return failed(
      Problem::Kind::kUsage,
      fmt::format("two of the folders and reports are of broker {}, and they differ. If the broker has run "
                  "since its report, write the report anew",
                  twin->broker.value));
}

Outcome<Recovery> resume(env::Disk& disk, const std::vector<std::string>& folders, Case the_case) {
  auto plan = make_plan(the_case);
  if (!plan) return unexpected(plan.error());
  for (const std::string& dir : folders) {
    const auto own = unfinished_case(disk, dir);
    if (!own) return unexpected(own.error());
    if (*own == the_case || (!*own && storage::FileSwap::is_complete(disk, aside_in(dir, plan->id))))
      continue;
    const auto now = *own ? Outcome<Report>(Report{}) : report_of(disk, dir);
    if (!now) return unexpected(now.error());
    if (std::ranges::count(the_case.reports, *now) == 0)
      return failed(
          Problem::Kind::kUsage,
          fmt::format("a recovery was interrupted in another folder, and {} is not as that one found it. "
                      "Leave this folder out",
                      dir));
  }
  return Recovery{.the_case = std::move(the_case), .plan = std::move(*plan), .is_resumed = true};
}

Outcome<Plan> plan_from_folders(env::Disk& disk, const std::vector<std::string>& folders, Case& the_case) {
  const bool has_holes = std::ranges::any_of(the_case.reports, [](const Report& one) {
    return std::ranges::any_of(
        one.copies, [](const auto& copy) { return copy.second.in_doubt || !copy.second.lost.empty(); });
  });
  if (!has_holes) return make_plan(the_case);
  std::vector<Folder> opened;
  for (const std::string& dir : folders) {
    auto folder = Folder::open(disk, dir);
    if (!folder) return unexpected(folder.error());
    opened.push_back(std::move(*folder));
  }
  return plan_with_borrowing(std::move(opened), the_case);
}

bool is_lost_only_here(const Case& the_case, LogId log_id, const Lost& lost) {
  const Copies copies(the_case, log_id);
  return std::ranges::any_of(copies.all(), [&](const Copies::Held& held) {
    const Copy& copy = *held.second;
    return copy.start < lost.last && copy.last.index >= lost.first &&
           std::ranges::none_of(
               copy.lost, [&](const Lost& its) { return its.first <= lost.first && its.last >= lost.last; });
  });
}

bool could_borrow(const Case& the_case, const Plan& plan) {
  return std::ranges::any_of(plan.forced, [&](const auto& one) {
    return one.second.copy && std::ranges::any_of(one.second.copy->lost, [&](const Lost& lost) {
             return is_lost_only_here(the_case, one.first, lost);
           });
  });
}

// `given` has the options, and the reports of other survivors.
Outcome<Recovery> plan_anew(env::Disk& disk, const std::vector<std::string>& folders, Case given) {
  // Survivors that exchange reports must all work out the same plan, so none of them borrows.
  const bool has_reports = !given.reports.empty();
  for (const std::string& dir : folders) {
    auto own = report_of(disk, dir);
    if (!own) return unexpected(own.error());
    given.reports.push_back(std::move(*own));
  }
  if (auto ordered = put_in_order(given); !ordered) return unexpected(ordered.error());
  auto plan = has_reports ? make_plan(given) : plan_from_folders(disk, folders, given);
  if (!plan) return unexpected(plan.error());
  const bool may_save_more = has_reports && could_borrow(given, *plan);
  return Recovery{.the_case = std::move(given), .plan = std::move(*plan), .could_borrow = may_save_more};
}

// A broker whose folder did not have the case yet may have run since. The old plan binds only once a folder has changed.
Outcome<Recovery> resume_or_plan_anew(env::Disk& disk, const std::vector<std::string>& folders,
                                      const Case& old) {
  auto resumed = resume(disk, folders, old);
  const auto has_changed = [&, id = id_of(old)](const std::string& dir) { return has_begun(disk, dir, id); };
  if (resumed || folders.size() != old.reports.size() || std::ranges::any_of(folders, has_changed))
    return resumed;
  auto fresh = plan_anew(disk, folders, {.abandons = old.abandons, .skipped_offsets = old.skipped_offsets});
  if (fresh && fresh->plan.is_empty()) return resumed;
  return fresh;
}

}  // namespace

Outcome<std::vector<Report>> report(env::Disk& disk, const std::vector<std::string>& folders) {
  std::vector<Report> reports;
  for (const std::string& dir : folders) {
    if (disk.open(case_path(dir), env::OpenMode::kRead) ||
        storage::FileSwap::is_pending(disk, staging_in(dir)))
      return failed(Problem::Kind::kUsage,
                    fmt::format("a recovery of {} was interrupted. `{} --yes` completes it", dir,
                                storage::recover_command(dir)));
    auto one = report_of(disk, dir);
    if (!one) return unexpected(one.error());
    reports.push_back(std::move(*one));
  }
  return reports;
}

Outcome<Recovery> prepare(env::Disk& disk, const std::vector<std::string>& folders, Case given) {
  for (const std::string& dir : folders) {
    auto unfinished = unfinished_case(disk, dir);
    if (!unfinished) return unexpected(unfinished.error());
    if (*unfinished) return resume_or_plan_anew(disk, folders, **unfinished);
  }
  if (auto ordered = put_in_order(given); !ordered) return unexpected(ordered.error());
  const Uuid given_id = id_of(given);
  const auto is_done = [&](const std::string& dir) {
    return storage::FileSwap::is_complete(disk, aside_in(dir, given_id));
  };
  if (std::ranges::all_of(folders, is_done))
    return Recovery{.the_case = std::move(given), .plan = {.id = given_id}, .is_done = true};
  return plan_anew(disk, folders, std::move(given));
}

}  // namespace kontiki::recovery
