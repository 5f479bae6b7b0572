#include "commands/cluster/mirror_replace.h"

#include "cli/notice.h"
#include "commands/cluster/missed_messages.h"
#include "commands/common/common_flags.h"
#include "metadata/names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <deque>
#include <set>
#include <thread>
#include <utility>

namespace kontiki::commands {
namespace {

// No client may write for at least so long.
constexpr std::chrono::seconds kSiteQuietTime{3};
// The wait ends if no further copy appears for so long.
constexpr std::chrono::seconds kNextCopyPatience{30};

class SiteReplacement {
 public:
  SiteReplacement(Io& io, Sites sites, const WantedReplacement& wanted, const SiteComparison& found)
      : io_(io), here_(sites.here), wanted_(wanted), found_(found) {
    for (const ReplacedTopic& topic : found.replaced) topics_.emplace_back(sites, topic, wanted.folder);
  }

  Outcome<json::object> run() {
    Outcome<void> done = topics_.empty() ? Outcome<void>{} : save_and_ask();
    if (done) done = make_mirror();
    if (!done) return unexpected(done.error());
    done = delete_topics();
    if (done) done = await_copies();
    if (done) return differences_json();
    return failed(
        done.error().code,
        fmt::format("{}; the mirror exists, and {} has the saved messages; run this command again to go on",
                    done.error().message, wanted_.folder));
  }

 private:
  Outcome<void> save_all() {
    Progress progress(io_.err, "comparing");
    for (MissedMessages& one : topics_) {
      progress.say(one.topic().here.name);
      if (auto saved = one.save(); !saved) return saved;
    }
    return {};
  }

  Outcome<void> save_and_ask() {
    for (MissedMessages& one : topics_)
      if (auto begun = one.begin(); !begun) return begun;
    std::this_thread::sleep_for(kSiteQuietTime);
    if (auto saved = save_all(); !saved) return saved;
    print_differences(wanted_.is_json ? io_.err : io_.out);
    if (auto confirmed = require_yes(
            io_, fmt::format("replace {} of {} with copies from {}", count_of(topics_.size(), "topic"),
                             here_.brokers(), wanted_.change.from.value_or("")));
        !confirmed)
      return confirmed;
    // The answer may have taken long.
    return save_all();
  }

  void print_differences(std::FILE* out) const {
    Table table({"topic", "only here, from clients", "the newest", "only here, from brokers"});
    for (const MissedMessages& one : topics_)
      table.add({one.topic().here.name, std::to_string(one.of_clients()),
                 one.newest_ms() < 0 ? "-" : time_text(one.newest_ms()), std::to_string(one.of_brokers())});
    table.print(out);
    for (const MissedMessages& one : topics_) {
      const std::string& name = one.topic().here.name;
      for (const std::string& sentence : one.topic().differences)
        fmt::print(out, "{}: {}\n", name, printable(sentence));
      if (one.held() > 0) cli::print_notice(io_.err, "kontiki: {}\n", one.held_warning());
      if (one.lost().count() > 0) cli::print_notice(io_.err, "kontiki: {}\n", one.lost().warning(name));
    }
    if (!found_.only_here.empty())
      fmt::print(out, "The source shows none of these topics, so they stay: {}\n",
                 fmt::join(found_.only_here, ", "));
    fmt::print(
        out,
        "The messages that only this site has are saved in {}, with the settings, schedules and offsets.\n",
        wanted_.folder);
    std::fflush(out);
  }

  json::object differences_json() const {
    json::array replaced;
    for (const MissedMessages& one : topics_) {
      const auto& differences = one.topic().differences;
      replaced.push_back(json::object{{"name", one.topic().here.name},
                                      {"saved_from_clients", one.of_clients()},
                                      {"held", one.held()},
                                      {"out_of_order", one.out_of_order()},
                                      {"saved_from_brokers", one.of_brokers()},
                                      {"lost_offsets", one.lost().count()},
                                      {"differences", json::array(differences.begin(), differences.end())}});
    }
    return {{"replaced", replaced},
            {"saved_in", wanted_.folder},
            {"only_here", json::array(found_.only_here.begin(), found_.only_here.end())}};
  }

  // The mirror comes before the deletions, since it shows that the brokers reach the source too.
  Outcome<void> make_mirror() {
    kafka_client::Client& client = here_.client();
    const std::string& name = wanted_.mirror;
    const std::string what = fmt::format("create mirror '{}'", name);
    const bool is_promoted = found_.namesake && found_.namesake->state == kafka::mirror_state::kPromoted;
    if (is_promoted)
      if (auto deleted = here_.run(kafka_client::delete_mirror(client, name), what); !deleted) return deleted;
    if (is_promoted || !found_.namesake)
      if (const auto made = here_.run(kafka_client::create_mirror(client, name, wanted_.change), what); !made)
        return unexpected(made.error());
    // This tries the addresses that the source advertises, and applies the flags of a second run.
    return here_.run(kafka_client::alter_mirror(client, name, wanted_.change), "try the mirror's source");
  }

  // Returns the latest status, once `missing` counts nothing in it, or has stopped falling.
  template <class Count>
  Outcome<kafka_client::MirrorStatus> await_status(const Count& missing) {
    std::size_t least = SIZE_MAX;
    for (SteadyClock::time_point until;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
      auto status =
          here_.run(kafka_client::describe_mirror(here_.client(), wanted_.mirror), "show the mirror");
      if (!status) return status;
      if (const std::size_t count = missing(*status); count < least) {
        least = count;
        until = SteadyClock::now() + kNextCopyPatience;
      }
      if (least == 0 || SteadyClock::now() >= until) return status;
    }
  }

  Outcome<void> delete_topics() {
    const auto status =
        await_status([](const auto& now) { return now.stored.source_cluster_id.empty() ? 1u : 0u; });
    if (!status) return unexpected(status.error());
    if (status->stored.source_cluster_id != found_.source_cluster_id)
      return failed(
          ExitCode::kRefused,
          "the brokers do not reach the same cluster by --from as this command; see `kontiki mirror status`");
    Progress progress(io_.err, "replacing");
    for (MissedMessages& one : topics_) {
      const std::string& name = one.topic().here.name;
      progress.say(name);
      if (auto saved = one.save(); !saved) return saved;
      if (auto deleted = here_.run(kafka_client::delete_topic(here_.client(), name)); !deleted)
        return deleted;
    }
    return {};
  }

  Outcome<void> await_copies() {
    std::set<std::string> missing;
    for (const ReplacedTopic& topic : found_.replaced) missing.insert(topic.here.name);
    const auto status = await_status([&missing](const kafka_client::MirrorStatus& now) {
      for (const auto& topic : now.topics)
        if (topic.partitions > 0 && topic.state != kafka::mirror_state::kNameTaken) missing.erase(topic.name);
      return missing.size();
    });
    if (!status) return unexpected(status.error());
    if (missing.empty()) return {};
    return failed(ExitCode::kDegraded,
                  fmt::format("topic '{}' has no copy yet, and `kontiki mirror status {}` says why",
                              *missing.begin(), wanted_.mirror));
  }

  Io& io_;
  Session& here_;
  const WantedReplacement& wanted_;
  const SiteComparison& found_;
  std::deque<MissedMessages> topics_;
};

}  // namespace

Outcome<json::object> replace_by_mirror(Io& io, Session& session, const WantedReplacement& wanted) {
  if (!metadata::is_valid_topic_name(wanted.mirror))
    return failed(ExitCode::kUsage,
                  "the name of a mirror must be 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'");
  const std::string from = wanted.change.from.value_or("");
  if (kafka_client::parse_brokers(from).empty())
    return failed(ExitCode::kUsage, "--from must be HOST:PORT,...");
  // The source never gets the login for this cluster.
  const auto config = wanted.from_config.empty() ? ClientConfig() : read_client_config(wanted.from_config);
  if (!config) return failed(ExitCode::kUsage, config.error());
  const auto source = Session::open(*config, from, io.err);
  if (!source) return failed_at_source(source.error());
  const Sites sites{session, **source};
  const auto found = compare_sites(sites, wanted.mirror, wanted.change);
  if (!found) return unexpected(found.error());
  return SiteReplacement(io, sites, wanted, *found).run();
}

}  // namespace kontiki::commands
