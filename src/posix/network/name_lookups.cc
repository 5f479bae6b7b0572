#include "posix/network/name_lookups.h"

#include "base/log.h"
#include "posix/descriptor.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <fcntl.h>
#include <map>
#include <mutex>
#include <pthread.h>
#include <sys/eventfd.h>
#include <system_error>
#include <thread>
#include <utility>

namespace kontiki::posix {
namespace {

using asio::ip::tcp;
using boost::system::error_code;

constexpr std::size_t kKnownNamesMax = 4096;  // a further name replaces one
constexpr std::chrono::milliseconds kKnownNameWait{200};

struct KnownName {
  std::vector<asio::ip::address> addresses;
  bool fails = false;
};

struct Lookup {
  NameLookups::Answer answer;  // until the end, the last addresses of the name
  std::vector<std::unique_ptr<Descriptor>>
      bells;  // one for each that waits; they ring when the answer is there
};

NameLookups::Answer ask(const std::string& name) {
  NameLookups::Answer answer;
  asio::io_context context;
  tcp::resolver resolver(context);
  for (const auto& found : resolver.resolve(name, "", answer.error))
    answer.addresses.push_back(found.endpoint().address());
  if (!answer.error && answer.addresses.empty()) answer.error = asio::error::host_not_found;
  return answer;
}

}  // namespace

struct NameLookups::UnderWay {
  std::mutex mutex;  // guards what is below, and what that points to
  std::map<std::string, std::shared_ptr<Lookup>> by_name;
  std::map<std::string, KnownName> known;

  Answer answer_of(const Lookup& lookup) {
    const std::lock_guard lock(mutex);
    return lookup.answer;
  }
  void finish(const std::string& name, Answer answer) {
    const std::lock_guard lock(mutex);
    const auto done = by_name.extract(name);
    if (!answer.error) {
      if (known.size() >= kKnownNamesMax && !known.contains(name)) known.erase(known.begin());
      known[name] = {answer.addresses};
    } else if (const auto last = known.find(name); last != known.end()) {
      if (!std::exchange(last->second.fails, true))
        log(LogLevel::kWarning, "The name service fails for {}: {}. Connections use its last address, {}.",
            name, answer.error.message(), last->second.addresses.front().to_string());
      answer = {{}, last->second.addresses};
    }
    done.mapped()->answer = std::move(answer);
    for (const auto& bell : std::exchange(done.mapped()->bells, {})) ::eventfd_write(bell->number(), 1);
  }
};

NameLookups::NameLookups() : under_way_(std::make_shared<UnderWay>()) {}
NameLookups::~NameLookups() = default;

void NameLookups::look_up(const std::string& name, LoopContext& context, Done done) {
  // Two descriptors of one bell: the loop may be gone before the answer is there, and a number in use again.
  auto theirs = std::make_unique<Descriptor>(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  const int ours = ::fcntl(theirs->number(), F_DUPFD_CLOEXEC, 0);
  if (ours < 0)
    return context.post([done = std::move(done)]() mutable { done({asio::error::no_descriptors, {}}); });
  auto bell = std::make_shared<asio::posix::stream_descriptor>(context, ours);

  std::shared_ptr<Lookup> lookup;
  bool is_new = false, is_known = false;
  {
    const std::lock_guard lock(under_way_->mutex);
    auto& found = under_way_->by_name[name];
    is_new = found == nullptr;
    if (is_new) found = std::make_shared<Lookup>();
    lookup = found;
    if (const auto last = under_way_->known.find(name); last != under_way_->known.end()) {
      is_known = true;
      lookup->answer.addresses = last->second.addresses;
    }
    lookup->bells.push_back(std::move(theirs));
  }
  auto patience = std::make_shared<asio::steady_timer>(context);
  if (is_known) {
    patience->expires_after(kKnownNameWait);
    patience->async_wait([bell](const error_code& error) {
      error_code ignored;
      if (!error) bell->cancel(ignored);
    });
  }
  bell->async_wait(asio::posix::descriptor_base::wait_read,
                   [bell, patience, lookup, is_known, under_way = under_way_,
                    done = std::move(done)](const error_code& error) mutable {
                     patience->cancel();
                     if (!error || is_known) done(under_way->answer_of(*lookup));
                   });
  if (!is_new) return;
  try {
    std::thread thread([under_way = under_way_, name] { under_way->finish(name, ask(name)); });
    pthread_setname_np(thread.native_handle(), "name-lookup");
    thread.detach();
  } catch (const std::system_error&) {  // no thread is to be had now
    under_way_->finish(name, {asio::error::no_memory, {}});
  }
}

}  // namespace kontiki::posix
