// Syntax: declares a command and its flags. It hides CLI11, whose header takes longer to compile than most commands.
// Syntax and Flag are handles; the CLI::App of main() owns everything that they declare.
#pragma once

#include "cli/command.h"
#include "cli/whole_number.h"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::cli {

class Flag {
 public:
  explicit Flag(CLI::Option* option) : option_(option) {}

  Flag required() const;
  Flag repeated() const;         // "-p 1 -p 2"
  Flag greedy() const;           // also "--topic a b"
  Flag comma_separated() const;  // also "1,2"
  Flag one_of(const std::vector<std::string>& words) const;
  Flag within(std::int64_t low, std::int64_t high) const;
  Flag excludes(Flag other) const;
  Flag needs(Flag other) const;

 private:
  CLI::Option* option_;
};

// `names` is "-p,--partition N" for a flag with a value, "--json" for one without, and "TOPIC" for a positional argument.
// Shell completion offers the cluster's names for values that are called TOPIC, GROUP or PROFILE.
class Syntax {
 public:
  // Stores one value of a flag. The error is the end of a sentence that begins with the flag.
  using Taken = Result<void, std::string>;
  using Take = std::function<Taken(const std::string&)>;
  static constexpr std::int64_t kIntMax = std::numeric_limits<std::int32_t>::max();
  static constexpr std::int64_t kLongMax = std::numeric_limits<std::int64_t>::max();

  Syntax(CLI::App& app, Command& selected) : app_(&app), selected_(&selected) {}

  // A word that a subcommand must follow.
  Syntax family(std::string_view name, std::string_view help) const;
  // `examples`: one command line in each line.
  Syntax command(std::string_view name, std::string_view help, std::string_view examples) const;
  // Exactly one of the flags that are added to the result must be given.
  Syntax choice(std::string_view title) const;
  // Selects `run` when the command line ends at this command.
  void runs(Command run) const;

  Flag on_switch(std::string_view names, std::function<void(bool)> set, std::string_view help) const;
  Flag on_value(std::string_view names, Take take, std::string_view help) const;

  Flag boolean(std::string_view names, bool& into, std::string_view help) const;
  Flag text(std::string_view names, std::string& into, std::string_view help) const;
  Flag name(std::string_view names, std::string& into, std::string_view help) const;  // never empty
  Flag path(std::string_view names, std::string& into, std::string_view help) const;
  Flag texts(std::string_view names, std::vector<std::string>& into, std::string_view help) const;
  Flag ids(std::string_view names, std::vector<std::int32_t>& into, std::string_view help) const;
  // A number without a unit is seconds. The limit is a year.
  Flag duration(std::string_view names, std::int64_t& into_ms, std::string_view help) const;
  Flag size(std::string_view names, std::int64_t& into_bytes, std::string_view help) const;
  template <class Number>
  Flag number(std::string_view names, Number& into, std::int64_t low, std::int64_t high,
              std::string_view help) const {
    const auto take = [&into](const std::string& digits) -> Taken {
      into = static_cast<Number>(std::stoll(digits));
      return {};
    };
    return on_value(names, take, help).within(low, high);
  }
  void json(bool& into) const { add_json_option(*app_, into); }

 private:
  CLI::App* app_;
  Command* selected_;
};

}  // namespace kontiki::cli
