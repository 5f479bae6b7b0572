// TlsConnection: the names in the certificate of the other side.
#include "base/check.h"
#include "posix/tls/tls_connection.h"

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

namespace kontiki::posix {
namespace {

// RFC 2253 has names for these attributes only.
constexpr std::array<std::pair<int, std::string_view>, 9> kAttributeNames = {
    {{NID_commonName, "CN"},
     {NID_localityName, "L"},
     {NID_stateOrProvinceName, "ST"},
     {NID_organizationName, "O"},
     {NID_organizationalUnitName, "OU"},
     {NID_countryName, "C"},
     {NID_streetAddress, "STREET"},
     {NID_domainComponent, "DC"},
     {NID_userId, "UID"}}};

std::optional<std::string> utf8_of(const ASN1_STRING* value) {
  unsigned char* text = nullptr;
  const int bytes = ASN1_STRING_to_UTF8(&text, value);
  if (bytes < 0) return std::nullopt;
  std::string copy(reinterpret_cast<const char*>(text), static_cast<std::size_t>(bytes));
  OPENSSL_free(text);
  return copy;
}

std::string escaped_attribute(std::string_view value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string text;
  for (std::size_t at = 0; at < value.size(); ++at) {
    if (at < first || at > last || std::string_view(R"(,=+<>#;"\)").contains(value[at])) text += '\\';
    text += value[at] == '\0' ? std::string_view("\\00") : value.substr(at, 1);
  }
  return text;
}

std::string encoded_attribute(const ASN1_STRING* value) {
  unsigned char* encoded = nullptr;
  const int bytes = i2d_ASN1_PRINTABLE(value, &encoded);
  CHECK(bytes > 0, "OpenSSL encodes a value that it has decoded");
  std::string text = "#";
  for (int at = 0; at < bytes; ++at) text += fmt::format("{:02x}", encoded[at]);
  OPENSSL_free(encoded);
  return text;
}

std::string dotted_number(const ASN1_OBJECT* type) {
  const int bytes = std::max(OBJ_obj2txt(nullptr, 0, type, 1), 0);
  std::string text(static_cast<std::size_t>(bytes), '\0');
  OBJ_obj2txt(text.data(), bytes + 1, type, 1);
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  for (const auto& [number, name] : kAttributeNames) {
    if (number != OBJ_obj2nid(type)) continue;
    const auto text = utf8_of(value);
    return fmt::format("{}={}", name, text ? escaped_attribute(*text) : encoded_attribute(value));
  }
  return fmt::format("{}={}", dotted_number(type), encoded_attribute(value));
}

// Kafka's rules name a subject as Java's X500Principal.getName() spells it: the parts from last to first, and the
// attributes of one part from first to last.
std::string subject_text(const X509_NAME* subject) {
  std::string text;
  std::size_t part_bytes = 0;  // of the part at the start of the text
  int part = -1;
  for (int at = 0; at < X509_NAME_entry_count(subject); ++at) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(subject, at);
    const bool is_new = std::exchange(part, X509_NAME_ENTRY_set(entry)) != X509_NAME_ENTRY_set(entry);
    if (is_new && at > 0) text.insert(0, ",");
    if (is_new) part_bytes = 0;
    const std::string attribute = (is_new ? "" : "+") + attribute_text(entry);
    text.insert(part_bytes, attribute);
    part_bytes += attribute.size();
  }
  return text;
}

std::string only_common_name(const X509_NAME* subject) {
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return {};
  return utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at))).value_or("");
}

}  // namespace

env::CertificateNames TlsConnection::certificate() const {
  const X509* peer = SSL_get0_peer_certificate(ssl_.get());
  if (peer == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return {};
  const X509_NAME* subject = X509_get_subject_name(peer);
  return {subject_text(subject), only_common_name(subject)};
}

}  // namespace kontiki::posix
