// Finds the values in JSON text without decoding them. A message that is JSON keeps its numbers as they were written,
// which a parser's doubles would not. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

// Finds the end of a value whose text comes in pieces. It checks no syntax.
class ValueEnd {
 public:
  // The number of bytes of `text` that complete the value; none if it goes on. After an end it looks for the next value.
  std::optional<std::size_t> find(std::string_view text);

 private:
  std::size_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
};

// Counts the values in text that comes in pieces, to tell the memory that its parsed form takes. It checks no syntax.
class ValueCount {
 public:
  void add(std::string_view text);

  // A value counts by the comma or the bracket before it. A bracket right after a comma shares that comma's count.
  std::size_t values() const { return values_; }
  std::size_t wholes() const {
    return wholes_;
  }  // objects and arrays that have ended, and are inside no other
  std::size_t unfinished_bytes() const { return unfinished_bytes_; }  // after the last of those

 private:
  void count_in(std::string_view text);

  std::size_t values_ = 0;
  std::size_t wholes_ = 0;
  std::size_t unfinished_bytes_ = 0;
  std::size_t depth_ = 0;
  bool is_after_comma_ = false;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
};

// The texts between the quotes of {"key":"...","value":"..."}, whose key may be missing. They are not checked or unescaped.
struct KeyAndValue {
  std::optional<std::string_view> key = {};
  std::string_view value = {};
};

// Finds the items of the array in `{"name": [...]}` one after the other, in text that may be wrong.
class ArrayItems {
 public:
  // None unless the object begins with this name, written without escapes.
  static std::optional<ArrayItems> of_first_member(std::string_view object, std::string_view name);
  // `array` begins with its bracket.
  explicit ArrayItems(std::string_view array) : rest_(array.substr(1)) {}

  // None after the last item, and where the text is no list. The item itself is not checked.
  std::optional<std::string_view> next();
  // Returns the bytes up to the end of the next item, or 0 if that item is anything else. Only skip() takes it.
  std::size_t peek_key_and_value(KeyAndValue& into) const;
  void skip(std::size_t item_bytes) {
    rest_.remove_prefix(item_bytes);
    is_first_ = false;
  }
  // After the last item: do the array and then the object end, with nothing else?
  bool ends_object() const;

 private:
  std::string_view rest_;
  bool is_first_ = true;
};

// These require valid JSON.
std::vector<std::string_view> items_of(std::string_view array);
std::string_view member_of(std::string_view object,
                           std::string_view name);  // the last of this name; empty: none
std::string without_blanks(std::string_view value);

}  // namespace kontiki::gateway
