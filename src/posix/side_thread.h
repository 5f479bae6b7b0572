// A thread for slow work beside the event loops. It takes no signal, so each one still interrupts the thread that waits for it.
#pragma once

#include <functional>
#include <stop_token>
#include <thread>

namespace kontiki::posix {

// `name`: at most 15 characters.
std::jthread start_side_thread(const char* name, std::function<void(const std::stop_token&)> work);

}  // namespace kontiki::posix
