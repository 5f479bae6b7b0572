// FieldWriter and FieldReader: the bytes of peer calls, from one list of fields for both directions. A struct has
//   static void fields(auto& io, auto& self) { io(self.first, self.second); }
// and may have `bool is_valid() const`, which the reader asks at the struct's end.
//
// Numbers, ids and enums are little-endian, and a bool is a u8. A text, a Slice and a vector begin with a u32 count.
#pragma once

#include "base/bytes_io.h"
#include "base/strong_id.h"
#include "model/transaction.h"

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace kontiki::broker {

// Specialise it for a struct of another module.
template <class T>
struct FieldsOf {
  static void fields(auto& io, auto& self) { T::fields(io, self); }
};

class FieldWriter {
 public:
  void operator()(const auto&... values) { (one(values), ...); }
  // With a u16 count.
  void short_list(const auto& list) {
    one(static_cast<std::uint16_t>(list.size()));
    rest(list);
  }
  // Without a count, up to the end of the message.
  template <class T>
  void rest(const std::vector<T>& list) {
    for (const T& element : list) one(element);
  }
  void rest(const Slice& bytes) { out_.raw(bytes.bytes()); }
  // For last fields that may be left out: whether they follow. The writer's argument decides.
  static bool has_more(bool is_needed) { return is_needed; }

  std::size_t size() const { return out_.size(); }
  Slice take() { return out_.take(); }

 private:
  template <class T>
  void one(const T& value) {
    if constexpr (std::is_integral_v<T>)
      out_.fixed(value);
    else if constexpr (std::is_enum_v<T>)
      out_.fixed(std::to_underlying(value));
    else
      FieldsOf<T>::fields(*this, value);
  }
  template <class Tag, class Rep>
  void one(const StrongId<Tag, Rep>& id) {
    out_.fixed(id.value);
  }
  template <class T>
  void one(const std::vector<T>& list) {
    one(static_cast<std::uint32_t>(list.size()));
    rest(list);
  }
  void one(const Uuid& id) { out_.uuid(id); }
  void one(const std::string& text) { out_.text(text); }
  void one(const Slice& bytes) { out_.sized(bytes.bytes()); }
  void one(const TransactionEvent& event) { write_event(out_, event); }

  ByteWriter out_;
};

// Takes hostile bytes. After the first error it reads only zeros, and is_complete() is false.
class FieldReader {
 public:
  explicit FieldReader(Bytes bytes) : in_(bytes) {}

  void operator()(auto&... values) { (one(values), ...); }
  void short_list(auto& list) {
    for (auto left = in_.fixed<std::uint16_t>(); left > 0 && in_.ok(); --left) one(list.emplace_back());
  }
  template <class T>
  void rest(std::vector<T>& list) {
    while (in_.ok() && in_.left() > 0) one(list.emplace_back());
  }
  void rest(Slice& bytes) { bytes = Slice::copy_of(in_.raw(in_.left())); }
  bool has_more(bool) const { return in_.left() > 0; }

  // All bytes are read, and all values are valid.
  bool is_complete() const { return is_valid_ && in_.at_end(); }

 private:
  template <class T>
  void one(T& value) {
    if constexpr (std::is_integral_v<T>)
      value = in_.fixed<T>();
    else if constexpr (std::is_enum_v<T>)
      value = static_cast<T>(in_.fixed<std::underlying_type_t<T>>());
    else
      FieldsOf<T>::fields(*this, value);
    if constexpr (requires { value.is_valid(); }) is_valid_ = is_valid_ && value.is_valid();
  }
  template <class Tag, class Rep>
  void one(StrongId<Tag, Rep>& id) {
    id.value = in_.fixed<Rep>();
  }
  template <class T>
  void one(std::vector<T>& list) {
    FieldWriter smallest;
    smallest(T{});
    list.resize(in_.count(smallest.size()));
    for (T& element : list) one(element);
  }
  void one(bool& flag) { flag = in_.fixed<std::uint8_t>() != 0; }
  void one(Uuid& id) { id = in_.uuid(); }
  void one(std::string& text) { text = in_.text(); }
  void one(Slice& bytes) { bytes = Slice::copy_of(in_.sized()); }
  void one(TransactionEvent& event) { is_valid_ = read_event(in_, event) && is_valid_; }

  ByteReader in_;
  bool is_valid_ = true;
};

}  // namespace kontiki::broker
