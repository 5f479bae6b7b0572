// Driver "sqs": the JSON protocol of Amazon's SQS, with a signature for each request. The servers are the brokers' HTTP
// addresses, and the queue must exist (--no-create). A body is text, so it is the base64 of three quarters of a message.
//
// --set key=ID --set secret=SECRET: the access key. --set batch=10: see http_producer.h.
#include "http_producer.h"
#include "sasl/crypto.h"

#include <fmt/chrono.h>

#include <ctime>

namespace kontiki::bench {
namespace {

// Sends the calls for one queue.
class SqsQueue {
 public:
  SqsQueue(const DriverOptions& options, const std::string& name)
      : url_(fmt::format("http://localhost/000000000000/{}", name)),
        key_(setting_of(options, "key")),
        secret_(setting_of(options, "secret")) {}

  // `fields` are those of the body but for QueueUrl.
  void call(HttpConnection& connection, std::string_view action, std::string_view fields) const {
    constexpr auto kSha256 = ScramMechanism::kSha256;
    constexpr std::string_view kSigned = "host;x-amz-date;x-amz-target";
    const std::string body = fmt::format(R"({{"QueueUrl":"{}",{}}})", url_, fields);
    const std::string time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::time(nullptr)));
    const std::string day = time.substr(0, time.find('T'));
    const std::string scope = day + "/us-east-1/sqs/aws4_request";
    const std::string canonical =
        fmt::format("POST\n/\n\nhost:{}\nx-amz-date:{}\nx-amz-target:AmazonSQS.{}\n\n{}\n{}",
                    connection.host(), time, action, kSigned, sasl::to_hex(sasl::hash(kSha256, body)));
    std::string key = sasl::hmac(kSha256, "AWS4" + secret_, day);
    for (const char* part : {"us-east-1", "sqs", "aws4_request"}) key = sasl::hmac(kSha256, key, part);
    const std::string text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope,
                                         sasl::to_hex(sasl::hash(kSha256, canonical)));
    connection.request(
        "POST /",
        fmt::format(
            "Content-Type: application/x-amz-json-1.0\r\nX-Amz-Date: {}\r\nX-Amz-Target: AmazonSQS.{}\r\n"
            "Authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
            time, action, key_, scope, kSigned, sasl::to_hex(sasl::hmac(kSha256, key, text))),
        body);
  }

 private:
  static std::string setting_of(const DriverOptions& options, const std::string& name) {
    const auto found = options.settings.find(name);
    if (found == options.settings.end()) fail(fmt::format("the driver 'sqs' needs --set {}=...", name));
    return found->second;
  }

  const std::string url_;
  const std::string key_;
  const std::string secret_;
};

class SqsFormat : public SendFormat {
 public:
  SqsFormat(const DriverOptions& options, const std::string& name) : queue_(options, name) {}

  void add(std::string& body, std::size_t index, std::string_view payload) const override {
    body += fmt::format(R"({}{{"Id":"m{}","MessageBody":"{}"}})", index == 0 ? R"("Entries":[)" : ",", index,
                        sasl::to_base64(payload.substr(0, payload.size() / 4 * 3)));
  }
  void post(HttpConnection& connection, std::string& body) const override {
    queue_.call(connection, "SendMessageBatch", body.append("]"));
  }
  std::string_view written_mark() const override { return R"("MessageId")"; }

 private:
  const SqsQueue queue_;
};

class SqsWorker : public Consumer {
 public:
  SqsWorker(const DriverOptions& options, const Server& server, const std::string& name,
            std::int32_t messages_max, OnMessage on_message)
      : queue_(options, name),
        receive_(fmt::format(R"("MaxNumberOfMessages":{},"WaitTimeSeconds":1)", messages_max)),
        on_message_(std::move(on_message)),
        connection_(server) {}

  void poll(std::chrono::microseconds) override {
    queue_.call(connection_, "ReceiveMessage", receive_);
    const std::string messages = connection_.receive_answer();
    each_field(messages, "Body",
               [this](std::string_view body) { on_message_(sasl::from_base64(body).value(), 0); });
    std::string entries;
    std::size_t count = 0;
    each_field(messages, "ReceiptHandle", [&](std::string_view receipt) {
      entries +=
          fmt::format(R"({}{{"Id":"m{}","ReceiptHandle":"{}"}})", count == 0 ? "" : ",", count, receipt);
      ++count;
    });
    if (count == 0) return;
    queue_.call(connection_, "DeleteMessageBatch", fmt::format(R"("Entries":[{}])", entries));
    if (const std::string answer = connection_.receive_answer(); answer.contains(R"("Code")"))
      fail("a message was not deleted: " + answer);
  }

 private:
  const SqsQueue queue_;
  const std::string receive_;
  const OnMessage on_message_;
  HttpConnection connection_;
};

class SqsDriver : public Driver {
 public:
  explicit SqsDriver(const DriverOptions& options) : options_(options) {}

  void create_topic(const std::string&, std::int32_t, std::int32_t) override {
    fail("the driver 'sqs' creates no queues: --no-create");
  }
  std::unique_ptr<Producer> make_producer(const std::string& topic, OnAcked on_acked) override {
    return std::make_unique<HttpProducer>(options_, std::make_unique<SqsFormat>(options_, topic),
                                          std::move(on_acked));
  }
  std::unique_ptr<Consumer> make_consumer(const std::string&, const std::vector<std::int32_t>&, bool,
                                          OnMessage) override {
    fail("the driver 'sqs' has only workers: --take");
  }
  std::unique_ptr<Consumer> make_worker(const std::string& topic, std::int32_t messages_max,
                                        OnMessage on_message) override {
    const std::vector<Server> servers = parse_servers(options_.servers);
    return std::make_unique<SqsWorker>(options_, servers[workers_++ % servers.size()], topic, messages_max,
                                       std::move(on_message));
  }

 private:
  const DriverOptions options_;
  std::size_t workers_ = 0;
};

const DriverRegistration kSqsRegistered("sqs", [](const DriverOptions& options) -> std::unique_ptr<Driver> {
  return std::make_unique<SqsDriver>(options);
});

}  // namespace
}  // namespace kontiki::bench
