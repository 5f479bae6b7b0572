#include "server/key_types.h"

#include "base/check.h"
#include "base/printable.h"
#include "broker/shard/live_settings.h"
#include "cli/text_file.h"
#include "cli/units.h"
#include "model/topic_name.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kSeedsMax = 100;
constexpr std::size_t kRackBytesMax = 255;

Result<std::int64_t, std::string> read_number(const std::string& text, const NumberRange& range,
                                              const Spelling& spelling) {
  const auto is_in_range = [&](std::int64_t number) { return range.low <= number && number <= range.high; };
  std::int64_t bare = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), bare);
  if (range.quantity == Quantity::kCount) {
    if (error == std::errc{} && end == text.data() + text.size() && is_in_range(bare)) return bare;
    return unexpected(
        fmt::format("must be a whole number from {} to {}, not '{}'", range.low, range.high, text));
  }
  if (text == "0" && range.low == 0) return 0;
  // A retention of "7" must not be seven milliseconds.
  if (spelling.unit_ms == Spelling::kNeedsUnit && text.find_first_not_of("+0123456789") == text.npos)
    return unexpected(fmt::format("needs a unit, such as 12h or 7d, not '{}'", text));
  const bool is_size = range.quantity == Quantity::kSize;
  auto number = is_size ? cli::parse_size_bytes(text) : cli::parse_duration_ms(text, spelling.unit_ms);
  if (!number || is_in_range(*number)) return number;
  return unexpected(fmt::format("must be from {} to {} {}, not '{}'", range.low, range.high,
                                is_size ? "bytes" : "ms", text));
}

std::string exact_text(std::int64_t number, Quantity quantity) {
  if (number > 0 && quantity == Quantity::kDuration) return cli::duration_text(number);
  if (number > 0 && quantity == Quantity::kSize && number % (1 << 20) == 0)
    return fmt::format("{}MiB", number >> 20);
  return std::to_string(number);
}

ConfigResult set_path(std::string& into, const std::string& value) {
  auto path = cli::path_of(value);
  if (!path) return wrong(path.error());
  into = std::move(*path);
  return {};
}

ServerKey live_list_key(Spellings names, const broker::LiveSetting& live) {
  const auto set = [&live](ServerConfig& config, const std::string& text, const Spelling&) {
    if (live.set_text(config, metadata::tidy_value(&live.config, cli::lower_case(text))))
      return ConfigResult();
    return wrong(
        fmt::format("must be a list of {}, not '{}'", fmt::join(live.config.allowed, " and "), text));
  };
  return {std::move(names),          "WORD,...", live.text(ServerConfig()),
          live.config.documentation, set,        live.config.name};
}

}  // namespace

ServerKey number_key(Spellings names, NumberRange range, const NumberField& field, std::string_view effect,
                     std::string_view default_text) {
  constexpr std::string_view kTypes[] = {"N", "DURATION", "SIZE"};
  return {std::move(names), kTypes[static_cast<std::size_t>(range.quantity)],
          default_text.empty() ? exact_text(field.get(ServerConfig()), range.quantity)
                               : std::string(default_text),
          effect,
          [range, set = field.set](ServerConfig& config, const std::string& text, const Spelling& spelling) {
            const auto number = read_number(text, range, spelling);
            if (!number) return wrong(number.error());
            set(config, *number);
            return ConfigResult();
          }};
}

ServerKey choice_key(Spellings names, std::string_view type, const std::vector<std::string_view>& choices,
                     const NumberField& field, std::string_view effect) {
  const std::string wanted =
      type == "BOOL"
          ? "true or false"
          : fmt::format("{} or {}", fmt::join(choices.begin(), choices.end() - 1, ", "), choices.back());
  return {std::move(names), type, std::string(choices[static_cast<std::size_t>(field.get(ServerConfig()))]),
          effect,
          [choices, wanted, set = field.set](ServerConfig& config, const std::string& text, const Spelling&) {
            const auto chosen = std::ranges::find(choices, cli::lower_case(text), cli::lower_case);
            if (chosen == choices.end()) return wrong(fmt::format("must be {}, not '{}'", wanted, text));
            set(config, chosen - choices.begin());
            return ConfigResult();
          }};
}

ServerKey bool_key(Spellings names, const NumberField& field, std::string_view effect) {
  return choice_key(std::move(names), "BOOL", {"false", "true"}, field, effect);
}

ServerKey live_key(Spellings names, Quantity quantity, std::string_view default_text) {
  const broker::LiveSetting* live = nullptr;
  for (const Spelling& one : names)
    if (live == nullptr) live = broker::find_live_setting(one.name);
  CHECK(live != nullptr, "a live key has the name of a live setting");
  const metadata::TopicConfig& config = live->config;
  if (config.type == metadata::ConfigType::kList) return live_list_key(std::move(names), *live);
  const NumberField field{live->get, live->set};
  ServerKey key =
      config.allowed.empty()
          ? number_key(std::move(names), {quantity, config.min, config.max}, field, config.documentation,
                       default_text)
          : choice_key(std::move(names), config.type == metadata::ConfigType::kBoolean ? "BOOL" : "WORD",
                       config.allowed, field, config.documentation);
  key.live_name = config.name;
  return key;
}

ServerKey text_key(Spellings names, std::string_view type, std::string_view default_text,
                   std::string_view effect, ConfigResult (*set)(ServerConfig&, const std::string&)) {
  return {
      std::move(names), type, std::string(default_text), effect,
      [set](ServerConfig& config, const std::string& text, const Spelling&) { return set(config, text); }};
}

ConfigResult set_topic_prefix(std::string& into, const std::string& value) {
  if (!is_valid_topic_name(value + "x"))
    return wrong("must be the beginning of a topic's name: letters, digits, '.', '_' and '-'");
  into = value;
  return {};
}

ConfigResult set_rack(ServerConfig& config, const std::string& value) {
  if (value.size() > kRackBytesMax || printable(value) != value)
    return wrong(fmt::format("must be one line of text of at most {} bytes", kRackBytesMax));
  config.rack = value;
  return {};
}

ConfigResult set_address(env::Address& into, const std::string& value) {
  auto address = env::parse_address(value);
  if (!address) return wrong(address.error());
  into = std::move(*address);
  return {};
}

ConfigResult set_data(ServerConfig& config, const std::string& value, const Spelling& spelling) {
  if (value.empty()) return wrong("must name a folder, not be empty");
  if (spelling.name == "log.dirs" && value.contains(',')) return wrong("must name one folder, not a list");
  return set_path(config.data_dir, value);
}

ConfigResult set_file(std::string& into, const std::string& value) {
  if (value.empty()) return wrong("must name a file, not be empty");
  return set_path(into, value);
}

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

ConfigResult set_advertised(std::optional<env::Address>& into, const std::string& value) {
  env::Address address;
  if (auto set = set_address(address, value); !set) return set;
  if (address.port == 0 || is_wildcard(address.host))
    return wrong(fmt::format("must be an address that clients can connect to, not '{}'", value));
  into = std::move(address);
  return {};
}

ConfigResult set_seeds(ServerConfig& config, const std::string& value, bool joins) {
  if (!config.seeds.empty() && config.joins != joins)
    return wrong(
        "is not allowed here: a broker is one of the seeds, or joins them. Set only one of --seeds and --join");
  std::vector<env::Address> seeds;
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    env::Address seed;
    if (auto set = set_address(seed, value.substr(begin, end - begin)); !set) return set;
    if (seed.port == 0)
      return wrong(fmt::format("must name the port of every seed, but '{}' has port 0", seed.text()));
    if (std::find(seeds.begin(), seeds.end(), seed) != seeds.end()) {
      return wrong(fmt::format("must name every broker once, but '{}' is listed twice", seed.text()));
    }
    seeds.push_back(std::move(seed));
    begin = end + 1;
  }
  if (seeds.size() > kSeedsMax) return wrong(fmt::format("must be at most {} addresses", kSeedsMax));
  config.seeds = std::move(seeds);
  config.joins = joins;
  return {};
}

}  // namespace kontiki::server
