#include "model/worker_name.h"

#include <algorithm>

namespace kontiki {
namespace {

constexpr std::size_t kWorkerNameBytesMax = 40;
// Each sign is written as the mark and its letter. The mark also stands before the name.
constexpr char kWorkerNameMark = '~';
constexpr std::string_view kWorkerNameSigns = "._:@", kLettersOfSigns = "duca";

}  // namespace

bool is_worker_name(std::string_view name) {
  return !name.empty() && name.size() <= kWorkerNameBytesMax && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           kWorkerNameSigns.contains(c);
  });
}

bool expects_no_results(std::string_view member) {
  constexpr std::size_t kPrefixBytes = 5, kGroupMarkBytes = 6;
  if (!member.starts_with("http-") && !member.starts_with("work-")) return false;
  const std::size_t dash = member.find('-', kPrefixBytes);
  return dash != std::string_view::npos && dash > kPrefixBytes + kGroupMarkBytes &&
         member[dash - kGroupMarkBytes - 1] == kNoResultsMark;
}

std::string with_worker_name(std::string member, std::string_view name) {
  if (!name.empty()) member += kWorkerNameMark;
  for (const char c : name) {
    const std::size_t sign = kWorkerNameSigns.find(c);
    if (sign != std::string_view::npos) member += kWorkerNameMark;
    member += sign == std::string_view::npos ? c : kLettersOfSigns[sign];
  }
  return member;
}

std::string worker_name_in(std::string_view member) {
  const std::size_t mark = member.find(kWorkerNameMark);
  std::string name;
  if (mark == std::string_view::npos || !member.starts_with("http-")) return name;
  for (std::size_t at = mark + 1; at < member.size(); ++at) {
    const bool is_marked = member[at] == kWorkerNameMark && at + 1 < member.size();
    const std::size_t sign = is_marked ? kLettersOfSigns.find(member[++at]) : std::string_view::npos;
    name += sign == std::string_view::npos ? member[at] : kWorkerNameSigns[sign];
  }
  return name;
}

}  // namespace kontiki
