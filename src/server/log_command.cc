// `kontiki log dump`: a file of the data folder in readable lines. Works on a copy or on the folder of a
// stopped broker; needs no cluster.
#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/utf8.h"
#include "posix/disk/posix_disk.h"
#include "server/server_commands.h"
#include "storage/dump.h"

#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

namespace kontiki::server {
namespace {

struct DumpOptions {
  std::string path;
  bool json = false;
};

// Files beside the logs. Each ends with the CRC-32C of all bytes before.
struct SmallFile {
  std::string_view magic;
  std::string_view content;
};
constexpr SmallFile kSmallFiles[] = {
    {"KTID", "the identity of a data folder"},
    {"KTCL", "the id and the brokers of a cluster"},
    {"KTAG", "the age of a data folder"},
    {"KTCK", "the last time that a broker knew"},
    {"KTFL", "the flush mark of a shard"},
    {"KONTISCR", "the position of a shard's scrub"},
    {"KONTISTO", "the identity of a shard's store"},
};

// Whether the file is intact. None if it is not one of kSmallFiles.
std::optional<bool> dump_small_file(const std::string& path, const storage::DumpLine& line) {
  constexpr std::size_t kSmallBytesMax = 1u << 20;
  std::string bytes(kSmallBytesMax, '\0');
  std::ifstream file(path, std::ios::binary);
  bytes.resize(static_cast<std::size_t>(file.read(bytes.data(), std::ssize(bytes)).gcount()));
  for (const auto& [magic, content] : kSmallFiles) {
    if (!bytes.starts_with(magic)) continue;
    const Bytes all = as_bytes(bytes);
    const bool is_intact =
        ByteReader(all.last(4)).fixed<std::uint32_t>() == crc32c(all.first(all.size() - 4));
    line(fmt::format("{}, {} bytes, {}", content, all.size(),
                     is_intact ? "checksum correct" : "DAMAGED: wrong checksum"));
    return is_intact;
  }
  return std::nullopt;
}

int run_log_dump(cli::Io& io, const DumpOptions& options) {
  std::error_code error;
  if (!std::filesystem::exists(options.path, error)) {
    if (error)
      return cli::fail(io, {cli::ExitCode::kInputOutput,
                            fmt::format("cannot look for {}: {}", options.path, error.message())});
    return cli::fail(io, {cli::ExitCode::kNotFound, fmt::format("there is no file {}", options.path)});
  }
  const bool is_folder = std::filesystem::is_directory(options.path, error);
  if (is_folder || std::filesystem::path(options.path).filename() == "lock")
    return cli::fail(
        io,
        {cli::ExitCode::kUsage,
         fmt::format(
             "{} {}; name one file of a log, such as shard-0/wal/*.wal or shard-0/groups/*/*.seg in the data folder",
             options.path, is_folder ? "is a folder" : "only keeps a second broker out of its folder")});
  const storage::DumpLine print = [&](std::string_view line) {
    if (options.json) {
      fmt::print(io.out, "{}\n", as_utf8(boost::json::serialize(boost::json::value{{"line", line}})));
    } else {
      fmt::print(io.out, "{}\n", line);
    }
  };
  posix::PosixDisk disk;
  const std::optional<bool> small = dump_small_file(options.path, print);
  const auto is_intact =
      small ? Result<bool, storage::Error>(*small) : storage::dump_file(disk, options.path, print);
  if (!is_intact) {
    return cli::fail(io, {cli::ExitCode::kInputOutput, is_intact.error().message});
  }
  if (options.json) {
    fmt::print(io.out, "{}\n", boost::json::serialize(boost::json::value{{"is_intact", *is_intact}}));
  }
  if (!*is_intact) {
    return cli::fail(
        io, {cli::ExitCode::kDamaged,
             fmt::format("{} is damaged, as its lines say; a file that a running broker writes to may end "
                         "in the middle of an entry",
                         options.path)});
  }
  return 0;
}

}  // namespace

void add_log_commands(CLI::App& app, cli::Command& selected) {
  CLI::App* log = app.add_subcommand("log", "Look into the files of a data folder");
  log->require_subcommand(1);
  CLI::App* dump = log->add_subcommand(
      "dump", "Print a file of a shard: write-ahead log, kept, list, segment, index or snapshot");
  auto options = std::make_shared<DumpOptions>();
  dump->add_option("FILE", options->path, "the file")->required();
  cli::add_json_option(*dump, options->json);
  dump->footer(cli::client_exit_codes_help());
  dump->callback(
      [options, &selected] { selected = [options](cli::Io& io) { return run_log_dump(io, *options); }; });
}

}  // namespace kontiki::server
