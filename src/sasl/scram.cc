#include "sasl/scram.h"

#include "sasl/crypto.h"

#include <algorithm>
#include <charconv>

namespace kontiki::sasl {
namespace {

constexpr std::size_t kSaltBytes = 16;
constexpr std::size_t kNonceBytes = 18;                    // 24 characters
constexpr std::int32_t kClientIterationsMax = 10'000'000;  // that a client lets a server ask of it
constexpr std::string_view kClientHeader = "n,,";

unexpected<std::string> malformed(const char* what) {
  return unexpected<std::string>(std::string("a SCRAM message that does not parse: ") + what);
}

// Takes "<name>=<value>" off the front of a message, up to the next comma.
std::optional<std::string_view> take(std::string_view& message, char name) {
  if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
  const std::size_t end = std::min(message.find(','), message.size());
  const std::string_view value = message.substr(2, end - 2);
  message.remove_prefix(std::min(end + 1, message.size()));
  return value;
}

// In a name, "," is written "=2C" and "=" is written "=3D".
std::string escaped(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c == ',')
      out += "=2C";
    else if (c == '=')
      out += "=3D";
    else
      out += c;
  }
  return out;
}

std::optional<std::string> unescaped(std::string_view name) {
  std::string out;
  while (!name.empty()) {
    if (name.front() != '=') {
      out += name.front();
      name.remove_prefix(1);
      continue;
    }
    const std::string_view code = name.substr(0, 3);
    if (code != "=2C" && code != "=3D") return std::nullopt;
    out += code == "=2C" ? ',' : '=';
    name.remove_prefix(3);
  }
  return out;
}

std::string both(std::string a, std::string_view b) {  // of the same length
  std::transform(a.begin(), a.end(), b.begin(), a.begin(),
                 [](char x, char y) { return static_cast<char>(x ^ y); });
  return a;
}

struct ServerFirst {
  std::string_view nonce;
  std::string salt;
  std::int32_t iterations = 0;
};

std::optional<ServerFirst> parse_server_first(std::string_view message) {
  ServerFirst out;
  const auto nonce = take(message, 'r');
  const auto salt = take(message, 's');
  const auto iterations = take(message, 'i');
  if (!nonce || !salt || !iterations) return std::nullopt;
  out.nonce = *nonce;
  auto decoded = from_base64(*salt);
  const char* end = iterations->data() + iterations->size();
  const auto [at, error] = std::from_chars(iterations->data(), end, out.iterations);
  if (!decoded || error != std::errc{} || at != end) return std::nullopt;
  out.salt = std::move(*decoded);
  return out;
}

}  // namespace

std::string random_salt() {
  return random_bytes(kSaltBytes);
}

std::string random_nonce() {
  return to_base64(random_bytes(kNonceBytes));  // has no comma
}

std::string salted_password(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                            std::int32_t iterations) {
  return stretch(mechanism, password, salt, iterations);
}

ScramCredential credential_of(ScramMechanism mechanism, std::string_view salted_password, std::string salt,
                              std::int32_t iterations) {
  return {.iterations = iterations,
          .salt = std::move(salt),
          .stored_key = hash(mechanism, hmac(mechanism, salted_password, "Client Key")),
          .server_key = hmac(mechanism, salted_password, "Server Key")};
}

ScramCredentials credentials_of(std::string_view password) {
  ScramCredentials all;
  for (const auto mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    std::string salt = random_salt();
    const std::string salted = salted_password(mechanism, password, salt, kScramIterationsMin);
    all[mechanism] = credential_of(mechanism, salted, std::move(salt), kScramIterationsMin);
  }
  return all;
}

bool has_password(ScramMechanism mechanism, const ScramCredential& credential, std::string_view password) {
  const std::string salted = salted_password(mechanism, password, credential.salt, credential.iterations);
  return are_equal(credential_of(mechanism, salted, {}, 0).stored_key, credential.stored_key);
}

// ---- the server -----------------------------------------------------------------------------------------

Result<std::string, std::string> ScramServer::first(std::string_view message) {
  // The header: no channel binding ("y": the client could, and thinks that we cannot), perhaps an
  // authorization id.
  std::string_view bare = message;
  if (!bare.starts_with("n,") && !bare.starts_with("y,"))
    return bare.starts_with("p=") ? unexpected<std::string>("channel binding, which is not supported")
                                  : malformed("its header");
  bare.remove_prefix(2);
  const auto on_behalf_of = take(bare, 'a');
  if (!on_behalf_of && !bare.starts_with(',')) return malformed("its header");
  if (!on_behalf_of) bare.remove_prefix(1);
  gs2_header_ = message.substr(0, message.size() - bare.size());

  std::string_view rest = bare;
  const auto name = take(rest, 'n');
  const auto client_nonce = take(rest, 'r');
  const auto user = name ? unescaped(*name) : std::nullopt;
  if (!user || !client_nonce || client_nonce->empty()) return malformed("a user and a nonce were expected");
  if (!rest.empty()) return malformed("it has extensions, such as those for delegation tokens");
  if (on_behalf_of && !on_behalf_of->empty() && unescaped(*on_behalf_of) != *user)
    return unexpected<std::string>("a request to act as another user");
  user_ = *user;
  auto credential = find_(user_);
  if (!credential)
    return unexpected<std::string>("an unknown user, or one without a credential for this mechanism");
  credential_ = std::move(*credential);
  std::string answer = "r=" + std::string(*client_nonce) + nonce_ + ",s=" + to_base64(credential_.salt) +
                       ",i=" + std::to_string(credential_.iterations);
  exchanged_ = std::string(bare) + "," + answer + ",";
  return answer;
}

Result<std::string, std::string> ScramServer::final(std::string_view message) {
  std::string_view rest = message;
  const auto header = take(rest, 'c');
  const auto nonce = take(rest, 'r');
  const std::size_t proof_at = message.rfind(",p=");
  if (!header || !nonce || proof_at == message.npos) return malformed("a nonce and a proof were expected");
  // Both nonces were expected; librdkafka before 2.6 sends its own one twice. Ours is what makes the exchange
  // a new one.
  if (*header != to_base64(gs2_header_) || !nonce->ends_with(nonce_))
    return unexpected<std::string>("a SCRAM message that belongs to another exchange");
  const auto proof = from_base64(message.substr(proof_at + 3));
  if (!proof || proof->size() != credential_.stored_key.size()) return malformed("its proof");
  exchanged_ += message.substr(0, proof_at);
  const std::string client_key = both(hmac(mechanism_, credential_.stored_key, exchanged_), *proof);
  if (!are_equal(hash(mechanism_, client_key), credential_.stored_key))
    return unexpected<std::string>("a wrong password");
  return "v=" + to_base64(hmac(mechanism_, credential_.server_key, exchanged_));
}

// ---- the client -----------------------------------------------------------------------------------------

std::string ScramClient::first() {
  first_bare_ = "n=" + escaped(user_) + ",r=" + nonce_;
  return std::string(kClientHeader) + first_bare_;
}

Result<std::string, std::string> ScramClient::final(std::string_view server_first) {
  const auto server = parse_server_first(server_first);
  if (!server) return malformed("a nonce, a salt and a number were expected");
  if (!server->nonce.starts_with(nonce_) || server->iterations < 1 ||
      server->iterations > kClientIterationsMax)
    return unexpected<std::string>("a SCRAM message that belongs to another exchange, or asks for too much");
  const std::string salted = salted_password(mechanism_, password_, server->salt, server->iterations);
  const ScramCredential credential = credential_of(mechanism_, salted, server->salt, server->iterations);
  const std::string without_proof = "c=" + to_base64(kClientHeader) + ",r=" + std::string(server->nonce);
  const std::string exchanged = first_bare_ + "," + std::string(server_first) + "," + without_proof;
  signature_ = hmac(mechanism_, credential.server_key, exchanged);
  const std::string proof =
      both(hmac(mechanism_, salted, "Client Key"), hmac(mechanism_, credential.stored_key, exchanged));
  return without_proof + ",p=" + to_base64(proof);
}

bool ScramClient::is_server(std::string_view server_final) const {
  const auto signature = take(server_final, 'v');
  const auto decoded = signature ? from_base64(*signature) : std::nullopt;
  return decoded && !signature_.empty() && are_equal(*decoded, signature_);
}

}  // namespace kontiki::sasl
