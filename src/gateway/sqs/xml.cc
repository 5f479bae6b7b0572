#include "gateway/sqs/xml.h"

#include "base/utf8.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <pugixml.hpp>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::ptrdiff_t kXmlBlockBytes = 16;

// The length of the character at the start of valid UTF-8 if XML cannot hold it, else 0.
std::size_t forbidden_bytes(std::string_view text) {
  const auto byte = static_cast<unsigned char>(text.front());
  if (byte < 0x20) return byte == '\t' || byte == '\n' || byte == '\r' ? 0 : 1;
  return byte == 0xEF && (text.starts_with("\xEF\xBF\xBE") || text.starts_with("\xEF\xBF\xBF")) ? 3 : 0;
}

// Whether no forbidden character can begin in the next 16 bytes. The vector type makes that a few instructions.
bool is_plain_block(const char* bytes) {
  using Block [[gnu::vector_size(kXmlBlockBytes)]] = unsigned char;
  Block block{};
  std::memcpy(&block, bytes, sizeof block);
  const auto doubts = std::bit_cast<std::array<std::uint64_t, 2>>((block < 0x20) | (block == 0xEF));
  return (doubts[0] | doubts[1]) == 0;
}

std::string as_xml_text(std::string_view text) {
  if (is_xml_text(text)) return std::string(text);
  const std::string valid = as_utf8(std::string(text));
  std::string mended;
  for (std::string_view rest = valid; !rest.empty();) {
    const std::size_t forbidden = forbidden_bytes(rest);
    mended += forbidden > 0 ? std::string_view("\xEF\xBF\xBD") : rest.substr(0, 1);
    rest.remove_prefix(forbidden > 0 ? forbidden : 1);
  }
  return mended;
}

pugi::xml_node add_element(pugi::xml_node parent, std::string_view name) {
  return parent.append_child(std::string(name).c_str());
}

void add_text(pugi::xml_node parent, std::string_view name, std::string_view text) {
  add_element(parent, name).text().set(as_xml_text(text).c_str());
}

void add_fields(pugi::xml_node parent, const json::object& object, const Shape& shape);

void add_value(pugi::xml_node parent, std::string_view name, const json::value& value, const Shape& members) {
  if (value.is_object())
    add_fields(add_element(parent, name), value.get_object(), members);
  else if (value.is_string())
    add_text(parent, name, value.get_string());
  else
    add_text(parent, name, json::serialize(value));
}

void add_fields(pugi::xml_node parent, const json::object& object, const Shape& shape) {
  for (const Field& field : shape) {
    const json::value* value = object.if_contains(field.name);
    if (value == nullptr) continue;
    if (field.kind == Field::Kind::kList) {
      for (const json::value& item : value->get_array()) add_value(parent, field.item, item, field.members);
    } else if (field.kind == Field::Kind::kMap) {
      for (const auto& entry : value->get_object()) {
        const pugi::xml_node item = add_element(parent, field.item);
        add_text(item, field.key, entry.key());
        add_value(item, "Value", entry.value(), field.members);
      }
    } else {
      add_value(parent, field.name, *value, {});
    }
  }
}

pugi::xml_node add_root(pugi::xml_document& document, std::string_view name, std::string_view xml_namespace) {
  pugi::xml_node root = add_element(document, name);
  root.append_attribute("xmlns") = std::string(xml_namespace).c_str();
  return root;
}

// pugixml leaves a carriage return as it is, and a parser would read it as a line feed. The raw format adds none.
class TextWriter : public pugi::xml_writer {
 public:
  void write(const void* data, std::size_t size) override {
    std::string_view piece(static_cast<const char*>(data), size);
    for (std::size_t at = piece.find('\r'); at != piece.npos; at = piece.find('\r')) {
      text.append(piece.substr(0, at)).append("&#xD;");
      piece.remove_prefix(at + 1);
    }
    text += piece;
  }

  std::string text;
};

std::string text_of_document(const pugi::xml_document& document) {
  TextWriter writer;
  document.save(writer, "", pugi::format_raw | pugi::format_no_empty_element_tags, pugi::encoding_utf8);
  return std::move(writer.text);
}

}  // namespace

bool is_xml_text(std::string_view text) {
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end;) {
    const char* const block_end = at + std::min(kXmlBlockBytes, end - at);
    if (block_end - at == kXmlBlockBytes && is_plain_block(at)) at = block_end;
    for (; at != block_end; ++at)
      if (forbidden_bytes({at, end}) > 0) return false;
  }
  return is_utf8(text);
}

std::string xml_answer(std::string_view action, const json::object& result, const Shape& shape,
                       std::string_view request_id, std::string_view xml_namespace) {
  pugi::xml_document document;
  const pugi::xml_node root = add_root(document, fmt::format("{}Response", action), xml_namespace);
  if (!shape.empty()) add_fields(add_element(root, fmt::format("{}Result", action)), result, shape);
  add_text(add_element(root, "ResponseMetadata"), "RequestId", request_id);
  return text_of_document(document);
}

std::string xml_error(const FaultInfo& info, std::string_view message, std::string_view request_id) {
  pugi::xml_document document;
  const pugi::xml_node root = add_root(document, "ErrorResponse", kSqsNamespace);
  const pugi::xml_node error = add_element(root, "Error");
  add_text(error, "Type", info.is_of_sender() ? "Sender" : "Receiver");
  add_text(error, "Code", info.code);
  add_text(error, "Message", message);
  add_text(root, "RequestId", request_id);
  return text_of_document(document);
}

}  // namespace kontiki::gateway::sqs
