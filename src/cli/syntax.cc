#include "cli/syntax.h"

#include "base/printable.h"
#include "cli/text_file.h"
#include "cli/units.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace kontiki::cli {
namespace {

// A broker closes the connection at such a name if it is not text.
bool is_sent_as_name(std::string_view names) {
  constexpr auto kKinds = std::to_array<std::string_view>({"TOPIC", "GROUP", "QUEUE", "USER", "NAME"});
  return std::ranges::count(kKinds, names.substr(names.find(' ') + 1)) > 0;
}

}  // namespace

Flag Flag::required() const {
  return Flag(option_->required());
}

Flag Flag::repeated() const {
  return Flag(option_->expected(1, -1)->take_all()->allow_extra_args(false));
}

Flag Flag::greedy() const {
  return Flag(repeated().option_->allow_extra_args());
}

Flag Flag::comma_separated() const {
  return Flag(greedy().option_->delimiter(','));
}

Flag Flag::one_of(const std::vector<std::string>& words) const {
  return Flag(option_->check([words](const std::string& word) -> std::string {
    if (std::ranges::count(words, word) > 0) return {};
    return fmt::format("must be one of {}, not '{}'", fmt::join(words, ", "), word);
  }));
}

Flag Flag::within(std::int64_t low, std::int64_t high) const {
  return Flag(whole_number(option_, low, high));
}

Flag Flag::excludes(Flag other) const {
  return Flag(option_->excludes(other.option_));
}

Flag Flag::needs(Flag other) const {
  return Flag(option_->needs(other.option_));
}

Syntax Syntax::family(std::string_view name, std::string_view help) const {
  return {*app_->add_subcommand(std::string(name), std::string(help))->require_subcommand(1), *selected_};
}

Syntax Syntax::command(std::string_view name, std::string_view help, std::string_view examples) const {
  std::string footer = "Examples:\n";
  std::istringstream lines{std::string(examples)};
  for (std::string line; std::getline(lines, line);) footer += "  " + line + "\n";
  footer += "\n" + client_exit_codes_help();
  return {*app_->add_subcommand(std::string(name), std::string(help))->footer(footer), *selected_};
}

Syntax Syntax::choice(std::string_view title) const {
  return {*app_->add_option_group(std::string(title))->require_option(1), *selected_};
}

void Syntax::runs(Command run) const {
  // CLI11 calls the callback of a subcommand before that of its parent.
  app_->callback([selected = selected_, run = std::move(run)] {
    if (!*selected) *selected = run;
  });
}

Flag Syntax::on_switch(std::string_view names, std::function<void(bool)> set, std::string_view help) const {
  return Flag(app_->add_flag_function(
                      std::string(names), [set = std::move(set)](std::int64_t count) { set(count > 0); },
                      std::string(help))
                  ->take_last());
}

Flag Syntax::on_value(std::string_view names, Take take, std::string_view help) const {
  const std::size_t blank = names.find(' ');
  const std::string flags(names.substr(0, blank));
  const CLI::callback_t take_all = [flags, is_name = is_sent_as_name(names),
                                    take = std::move(take)](const CLI::results_t& values) {
    for (const std::string& value : values) {
      const Taken taken = is_name && !is_utf8(value)
                              ? unexpected(fmt::format("must be UTF-8, not '{}'", printable(value)))
                              : take(value);
      if (!taken) throw CLI::ValidationError(flags.substr(flags.rfind(',') + 1) + " " + taken.error());
    }
    return true;
  };
  CLI::Option* option = app_->add_option(flags, take_all, std::string(help), false);
  if (blank != names.npos) option->type_name(std::string(names.substr(blank + 1)));
  return Flag(option);
}

Flag Syntax::boolean(std::string_view names, bool& into, std::string_view help) const {
  return on_switch(names, [&into](bool is_on) { into = is_on; }, help);
}

Flag Syntax::text(std::string_view names, std::string& into, std::string_view help) const {
  const auto take = [&into](const std::string& value) -> Taken {
    into = value;
    return {};
  };
  return on_value(names, take, help);
}

Flag Syntax::name(std::string_view names, std::string& into, std::string_view help) const {
  const auto take = [&into](const std::string& value) -> Taken {
    if (value.empty()) return unexpected("must not be empty");
    into = value;
    return {};
  };
  return on_value(names, take, help);
}

Flag Syntax::path(std::string_view names, std::string& into, std::string_view help) const {
  const auto take = [&into](const std::string& value) -> Taken {
    if (value.empty()) return unexpected("must not be empty");
    const auto place = path_of(value);
    if (!place) return unexpected(place.error());
    into = *place;
    return {};
  };
  return on_value(names, take, help);
}

Flag Syntax::texts(std::string_view names, std::vector<std::string>& into, std::string_view help) const {
  const auto take = [&into](const std::string& value) -> Taken {
    into.push_back(value);
    return {};
  };
  return on_value(names, take, help).repeated();
}

Flag Syntax::ids(std::string_view names, std::vector<std::int32_t>& into, std::string_view help) const {
  const auto take = [&into](const std::string& digits) -> Taken {
    into.push_back(std::stoi(digits));
    return {};
  };
  return on_value(names, take, help).within(0, kIntMax).repeated();
}

Flag Syntax::duration(std::string_view names, std::int64_t& into_ms, std::string_view help) const {
  const auto take = [&into_ms](const std::string& value) -> Taken {
    constexpr std::int64_t kYearMs = 365 * 86'400'000LL;
    const auto ms = parse_duration_ms(value, 1000);
    if (!ms) return unexpected(ms.error());
    if (*ms < 0 || *ms > kYearMs) return unexpected(fmt::format("must be from 0 to 365d, not '{}'", value));
    into_ms = *ms;
    return {};
  };
  return on_value(names, take, help);
}

Flag Syntax::size(std::string_view names, std::int64_t& into_bytes, std::string_view help) const {
  const auto take = [&into_bytes](const std::string& value) -> Taken {
    const auto bytes = parse_size_bytes(value);
    if (!bytes) return unexpected(bytes.error());
    if (*bytes < 1) return unexpected(fmt::format("must be at least one byte, not '{}'", value));
    into_bytes = *bytes;
    return {};
  };
  return on_value(names, take, help);
}

}  // namespace kontiki::cli
