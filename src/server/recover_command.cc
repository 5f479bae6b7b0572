// `kontiki recover`: the last resort. Works on the data folders of stopped brokers, and needs no cluster.
#include "cli/notice.h"
#include "cli/syntax.h"
#include "cli/times.h"
#include "posix/disk/data_folder.h"
#include "posix/disk/posix_disk.h"
#include "recovery/own_clock.h"
#include "recovery/recovery.h"
#include "recovery/rewrite_folder.h"
#include "server/recover_output.h"
#include "server/server_commands.h"

#include <fmt/format.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace kontiki::server {
namespace {

using cli::ExitCode;
using cli::Failure;

struct RecoverOptions {
  std::vector<std::string> folders;
  std::vector<std::string> reports;
  std::string report_to;
  bool abandons = false;
  std::int64_t skipped_offsets = kSkippedOffsets;
  bool is_confirmed = false;
  bool json = false;
};

unexpected<Failure> failure_of(const recovery::Problem& problem) {
  constexpr std::array kCodesOfProblems = {ExitCode::kUsage, ExitCode::kNotFound, ExitCode::kInputOutput,
                                           ExitCode::kDamaged};
  return unexpected(Failure{kCodesOfProblems.at(static_cast<std::size_t>(problem.kind)), problem.message});
}

cli::Outcome<recovery::Case> read_case(const RecoverOptions& options) {
  recovery::Case given{.abandons = options.abandons, .skipped_offsets = options.skipped_offsets};
  for (const std::string& path : options.reports) {
    std::error_code error;
    std::ifstream file(path, std::ios::binary);
    if (!file || std::filesystem::is_directory(path, error))
      return unexpected(Failure{ExitCode::kNotFound, fmt::format("cannot open the report {}", path)});
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    auto read = recovery::decode_case(as_bytes(bytes));
    if (!read)
      return unexpected(
          Failure{ExitCode::kDamaged,
                  fmt::format("{} is no report of `kontiki recover --write-report`, or is damaged", path)});
    given.adopts &= read->adopts;
    for (recovery::Report& report : read->reports) given.reports.push_back(std::move(report));
  }
  return given;
}

// The broker must be able to write the new files. So root acts as the user who owns the folders.
cli::Outcome<void> act_as_owner(const std::vector<std::string>& folders) {
  for (const std::string& dir : folders) {
    struct stat shard{};
    if (::stat((dir + "/shard-0").c_str(), &shard) != 0 && ::stat((dir + "/identity").c_str(), &shard) != 0)
      return unexpected(
          Failure{ExitCode::kNotFound,
                  fmt::format("{} is no data folder of a broker, or this user may not read it", dir)});
    const bool may_change = &dir == folders.data() && ::geteuid() == 0;
    if (shard.st_uid == ::geteuid() ||
        (may_change && ::setegid(shard.st_gid) == 0 && ::seteuid(shard.st_uid) == 0))
      continue;
    return unexpected(
        Failure{ExitCode::kInputOutput,
                fmt::format("{} belongs to user {}: run this command as that user", dir, shard.st_uid)});
  }
  return {};
}

cli::Outcome<std::vector<posix::DataFolder>> lock_folders(const std::vector<std::string>& folders) {
  if (auto owner = act_as_owner(folders); !owner) return unexpected(owner.error());
  std::vector<posix::DataFolder> locks;
  for (const std::string& dir : folders) {
    auto lock = posix::DataFolder::open(dir);
    if (!lock && lock.error().reason == Reason::kDataOwned)
      return unexpected(Failure{ExitCode::kUsage,
                                fmt::format("{} is in use, or is named twice. Stop its broker first", dir)});
    if (!lock) return unexpected(Failure{ExitCode::kInputOutput, lock.error().message});
    locks.push_back(std::move(*lock));
  }
  return locks;
}

// The umask protects only a new file. A device or a pipe keeps its mode.
bool make_report_private(const std::string& path) {
  std::error_code error;
  return !std::filesystem::is_regular_file(path, error) || ::chmod(path.c_str(), S_IRUSR | S_IWUSR) == 0;
}

// Returns the number of brokers. After a failure the process may still act as the owner of the folders.
cli::Outcome<std::size_t> fill_report(const RecoverOptions& options, uid_t user, bool is_new) {
  const Failure unwritable{ExitCode::kInputOutput, fmt::format("cannot write {}", options.report_to)};
  std::ofstream file(options.report_to,
                     std::ios::binary | std::ios::app);  // opened as the user who has asked
  if (!file) return unexpected(unwritable);
  const auto locks = lock_folders(options.folders);
  if (!locks) return unexpected(locks.error());
  posix::PosixDisk disk;
  auto reports = recovery::report(disk, options.folders);
  if (!reports) return failure_of(reports.error());
  const std::size_t brokers = reports->size();
  const Slice bytes = encode(recovery::Case{.reports = std::move(*reports)});
  file.close();
  if (::seteuid(user) != 0) return unexpected(unwritable);
  if (!is_new && !make_report_private(options.report_to))
    return unexpected(Failure{ExitCode::kInputOutput,
                              fmt::format("cannot hide {} from other users, and the report holds secrets. "
                                          "Name a new file",
                                          options.report_to)});
  file.open(options.report_to, std::ios::binary | std::ios::trunc);
  if (!file.write(bytes.text().data(), std::ssize(bytes.text())).flush()) return unexpected(unwritable);
  return brokers;
}

cli::Outcome<void> write_report(cli::Io& io, const RecoverOptions& options) {
  std::error_code error;
  const bool is_new = std::filesystem::symlink_status(options.report_to, error).type() ==
                      std::filesystem::file_type::not_found;
  const uid_t user = ::geteuid();
  const auto brokers = fill_report(options, user, is_new);
  if (!brokers) {
    if (is_new && ::seteuid(user) == 0) std::filesystem::remove(options.report_to, error);
    return unexpected(brokers.error());
  }
  if (options.json)
    fmt::print(io.out, "{{\"brokers\":{}}}\n", *brokers);
  else
    fmt::print(
        io.out,
        "Wrote {}. It holds the cluster's metadata with its secrets: copy it as you would a password.\n",
        options.report_to);
  return {};
}

bool answers_yes(cli::Io& io) {
  if (::isatty(io.in) != 1 || ::isatty(fileno(io.err)) != 1) return false;
  std::fflush(io.out);
  cli::print_notice(io.err, "Go on? [y/N] ");
  std::string answer;
  for (char c = 0; answer.size() < 8 && ::read(io.in, &c, 1) == 1 && c != '\n';) answer += c;
  return answer == "y" || answer == "Y" || answer == "yes";
}

cli::Outcome<void> follow_own_clock(env::Disk& disk, const RecoverOptions& options, recovery::Plan& plan) {
  const std::int64_t wall_ms = cli::wall_clock_ms();
  recovery::begin_era_by_clock(plan, wall_ms);
  std::vector<NodeId> own;
  for (const std::string& dir : options.folders) {
    const auto identity = recovery::identity_of(disk, dir);
    if (!identity) return failure_of(identity.error());
    own.push_back(identity->node_id);
  }
  recovery::lengthen_skips_by_clock(plan, own, wall_ms);
  return {};
}

cli::Outcome<void> recover_folders(cli::Io& io, const RecoverOptions& options) {
  auto given = read_case(options);
  if (!given) return unexpected(given.error());
  const auto locks = lock_folders(options.folders);
  if (!locks) return unexpected(locks.error());
  posix::PosixDisk disk;
  auto prepared = recovery::prepare(disk, options.folders, std::move(*given));
  if (!prepared) return failure_of(prepared.error());
  if (auto followed = follow_own_clock(disk, options, prepared->plan); !followed) return followed;
  const recovery::Plan& plan = prepared->plan;
  if (!options.json) fmt::print(io.out, "{}", plan_as_text(*prepared));
  std::fflush(io.out);  // a failed write ends the process at once
  const bool goes_on = !plan.is_empty() && (options.is_confirmed || (!options.json && answers_yes(io)));
  if (goes_on)
    if (auto done = recovery::carry_out(disk, options.folders, *prepared); !done)
      return failure_of(done.error());
  if (options.json) fmt::print(io.out, "{}", plan_as_json(*prepared, goes_on));
  if (!plan.is_empty() && !goes_on)
    return unexpected(Failure{ExitCode::kUsage, "nothing was changed; --yes carries this plan out"});
  if (options.json || !goes_on) return {};
  for (const std::string& dir : options.folders)
    fmt::print(io.out, "Done. The old files are in {}. Delete them to get their room back.\n",
               recovery::aside_in(dir, plan.id));
  fmt::print(
      io.out, "{}\n",
      plan.survivors.size() > options.folders.size() && !plan.is_local
          ? "Run this command with the same reports and flags on the other survivors. Then start all of them."
          : "Start the surviving brokers as before.");
  fmt::print(
      io.out,
      "If a folder is an old copy or a disk snapshot, start its broker with --accept-old-copy true.\n");
  return {};
}

}  // namespace

void add_recover_command(CLI::App& app, cli::Command& selected) {
  const cli::Syntax command =
      cli::Syntax(app, selected)
          .command(
              "recover",
              "The last resort: go on from stopped brokers that have lost their majority or their only sound copy",
              "kontiki recover --data /var/lib/kontiki\n"
              "kontiki recover --data /var/lib/kontiki --abandon --yes\n"
              "kontiki recover --data /mnt/broker-1 --data /mnt/broker-2 --data /mnt/broker-3\n"
              "kontiki recover --data /var/lib/kontiki --write-report 1.report\n"
              "kontiki recover --data /var/lib/kontiki --report 1.report --report 2.report --abandon");
  auto options = std::make_shared<RecoverOptions>();
  command.texts("--data FOLDER", options->folders, "the data folder of a stopped broker that has survived")
      .required();
  const cli::Flag writes = command.path("--write-report FILE", options->report_to,
                                        "only describe these folders, for the other survivors");
  command.texts("--report FILE", options->reports, "the report of a survivor on another machine")
      .excludes(writes);
  command.boolean("--abandon", options->abandons, "the brokers that are not named are lost for good")
      .excludes(writes);
  command
      .number(
          "--skip-offsets N", options->skipped_offsets, 1, std::int64_t{1} << 44,
          "a partition whose end is lost skips at least so many offsets; more than it can have lost (default 2^30)")
      .excludes(writes);
  command
      .boolean("-y,--yes", options->is_confirmed, "carry the plan out; without it, only a terminal is asked")
      .excludes(writes);
  command.json(options->json);
  command.runs([options](cli::Io& io) {
    ::umask(S_IRWXG | S_IRWXO);
    for (std::string& dir : options->folders)
      while (dir.size() > 1 && dir.ends_with('/')) dir.pop_back();
    const auto done = options->report_to.empty() ? recover_folders(io, *options) : write_report(io, *options);
    return done ? 0 : cli::fail(io, done.error());
  });
}

}  // namespace kontiki::server
