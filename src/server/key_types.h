// The types of the server's settings: each function makes a ServerKey that reads and checks one type of value.
#pragma once

#include "server/server_key.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::server {

using Spellings = std::vector<Spelling>;

enum class Quantity : std::uint8_t { kCount, kDuration, kSize };  // durations are in milliseconds
struct NumberRange {
  Quantity quantity;
  std::int64_t low;
  std::int64_t high;
};
struct NumberField {
  std::function<std::int64_t(const ServerConfig&)> get;
  std::function<void(ServerConfig&, std::int64_t)> set;
};

// An empty `default_text` stands for the value in a new ServerConfig.
ServerKey number_key(Spellings names, NumberRange range, const NumberField& field, std::string_view effect,
                     std::string_view default_text = {});
// The value is the position of the text in `choices`.
ServerKey choice_key(Spellings names, std::string_view type, const std::vector<std::string_view>& choices,
                     const NumberField& field, std::string_view effect);
ServerKey bool_key(Spellings names, const NumberField& field, std::string_view effect);
// One of the names is that of a broker::LiveSetting, which has the bounds, the field and the effect.
ServerKey live_key(Spellings names, Quantity quantity = Quantity::kCount, std::string_view default_text = {});
ServerKey text_key(Spellings names, std::string_view type, std::string_view default_text,
                   std::string_view effect, ConfigResult (*set)(ServerConfig&, const std::string&));

// Each checks and stores one value.
ConfigResult set_address(env::Address& into, const std::string& value);
ConfigResult set_advertised(std::optional<env::Address>& into, const std::string& value);
ConfigResult set_seeds(ServerConfig& config, const std::string& value, bool joins);
ConfigResult set_data(ServerConfig& config, const std::string& value, const Spelling& spelling);
ConfigResult set_file(std::string& into, const std::string& value);
ConfigResult set_topic_prefix(std::string& into, const std::string& value);
ConfigResult set_rack(ServerConfig& config, const std::string& value);

bool is_wildcard(const std::string& host);
inline ConfigResult wrong(std::string sentence) {
  return unexpected<std::string>(std::move(sentence));
}

}  // namespace kontiki::server
