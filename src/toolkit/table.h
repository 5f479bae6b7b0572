// Table: rows of text in aligned columns, for people. Built and printed by one command.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

namespace kontiki::toolkit {

class Table {
 public:
  explicit Table(std::vector<std::string> heads) { add(std::move(heads)); }
  void add(std::vector<std::string> cells);
  // Each row on a line that begins with `indent`, columns two blanks apart.
  void print(std::FILE* out, const std::string& indent = "") const;

 private:
  std::vector<std::vector<std::string>> rows_;
};

// "7,11,42"; "none" if there are none.
std::string join(const std::vector<int>& numbers);

// "1 topic", "2 topics".
std::string count_of(std::size_t n, const std::string& noun);

// "-" for a negative number, which means "not known".
std::string number_text(std::int64_t number);
std::string byte_rate_text(double bytes_per_second);  // "1.5 MiB/s"
std::string or_dash(const std::string& text);         // "-" for the empty text

// Replaces control characters with '?'. Names and headers come from other clients and must not steer the terminal.
std::string printable(const std::string& text);

}  // namespace kontiki::toolkit
