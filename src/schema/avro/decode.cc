// Avro's binary encoding as plain JSON: a union is its value, a decimal is a number, and other bytes are base64.
#include "schema/avro/avro_schema.h"
#include "schema/common/decoding.h"

#include <cstring>
#include <utility>

namespace kontiki::schema {
namespace {

class AvroDecoder {
 public:
  explicit AvroDecoder(std::string_view data) : in_(data), out_(data.size()) {}

  std::string decode(const AvroType& root) {
    try {
      // Serializers write a schema of mere bytes without a length.
      if (root.kind == AvroKind::kBytes)
        write_bytes(root, in_.take(in_.rest().size()));
      else
        read(root);
    } catch (const Fault& fault) {
      throw Fault{field_.empty() ? fault.message
                                 : fmt::format("in the field {}, {}", cited(field_), fault.message)};
    }
    if (!in_.rest().empty())
      throw Fault{fmt::format("the data goes on behind its last value (bytes left: {})", in_.rest().size())};
    return out_.take();
  }

 private:
  void read(const AvroType& type) {
    using enum AvroKind;
    switch (type.kind) {
      case kNull:
        return out_.literal("null");
      case kBoolean:
        return out_.literal(below(2, in_.take(1).front(), "boolean") == 1 ? "true" : "false");
      case kInt:
      case kLong: {
        const std::int64_t value = in_.zigzag();
        if (type.kind == kInt && !std::in_range<std::int32_t>(value))
          throw Fault{"an int has more than 32 bits"};
        return out_.literal(std::to_string(value));
      }
      case kFloat:
        return read_real<float>();
      case kDouble:
        return read_real<double>();
      case kBytes:
        return write_bytes(type, sized());
      case kFixed:
        return write_bytes(type, in_.take(type.size));
      case kString:
        return out_.string(sized());
      case kEnum:
        return out_.string(
            type.json->items_of("symbols")[below(type.members.size(), in_.zigzag(), "symbol")].text);
      case kUnion:
        return read(*type.inner[below(type.inner.size(), in_.zigzag(), "branch")]);
      case kArray:
      case kMap:
        return read_blocks(*type.inner[0], type.kind == kMap);
      case kRecord:
        return read_record(type);
    }
  }

  static std::size_t below(std::size_t count, std::int64_t index, std::string_view noun) {
    if (static_cast<std::size_t>(index) >= count)
      throw Fault{fmt::format("no {} has the number {}", noun, index)};
    return static_cast<std::size_t>(index);
  }

  std::string_view sized() { return in_.take(static_cast<std::uint64_t>(in_.zigzag())); }

  template <class Real>
  void read_real() {
    Real value = 0;
    std::memcpy(&value, in_.take(sizeof value).data(), sizeof value);
    out_.real(value);
  }

  void write_bytes(const AvroType& type, std::string_view bytes) {
    const Json* logical = type.json->find("logicalType");
    if (logical == nullptr || logical->text != "decimal") return out_.bytes(bytes);
    const Json* scale = type.json->find("scale");
    out_.decimal(bytes, scale == nullptr ? 0 : scale->text.size() > 3 ? -1 : scale->integer().value_or(-1));
  }

  void read_record(const AvroType& type) {
    const std::string_view outer = field_;
    out_.open('{');
    for (const AvroType::Field& field : type.fields) {
      field_ = field.name;
      out_.key(field.name);
      read(*field.type);
    }
    out_.close('}');
    field_ = outer;
  }

  void read_blocks(const AvroType& item, bool has_keys) {
    out_.open(has_keys ? '{' : '[');
    while (std::int64_t count = in_.zigzag()) {
      if (count < 0) in_.zigzag();  // the block's size in bytes
      for (; count != 0; count += count < 0 ? 1 : -1) {
        if (has_keys) out_.key(sized());
        read(item);
      }
    }
    out_.close(has_keys ? '}' : ']');
  }

  DataReader in_;
  JsonOutput out_;
  std::string_view field_;
};

}  // namespace

std::string AvroSchema::to_json(std::string_view data) const {
  return AvroDecoder(data).decode(*root_);
}

}  // namespace kontiki::schema
