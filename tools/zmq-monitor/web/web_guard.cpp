#include "tools/zmq-monitor/web/web_guard.hpp"

#include <algorithm>

#include "core/base/text/strings.hpp"
#include "tools/hubctl/line/command_line.hpp"

namespace processhub::monitor {

namespace {

constexpr std::size_t kMostGuessers = 1'024;
constexpr std::chrono::minutes kForgiven{10};
constexpr std::chrono::seconds kLongestWait{60};

}  // namespace

Result<ListenAddress> parse_listen(std::string_view text) {
  const auto colon = text.rfind(':');
  ListenAddress out;
  if (colon != std::string_view::npos) out.host = http::host_of(text.substr(0, colon));
  if (out.host.empty())
    return {ErrorCode::invalid, "--listen: '" + std::string(text) + "' is not HOST:PORT or [IPV6]:PORT"};
  auto port = hubctl::parse_number(text.substr(colon + 1), "--listen: the port", 65'535);
  if (!port) return port.error();
  out.port = static_cast<std::uint16_t>(*port);
  return out;
}

std::string cookie(std::string_view header, std::string_view name) {
  while (!header.empty()) {
    const auto end = std::min(header.find(';'), header.size());
    auto one = header.substr(0, end);
    header.remove_prefix(std::min(end + 1, header.size()));
    while (!one.empty() && one.front() == ' ') one.remove_prefix(1);
    if (one.size() > name.size() && one.substr(0, name.size()) == name && one[name.size()] == '=')
      return std::string(one.substr(name.size() + 1));
  }
  return {};
}

std::chrono::seconds WrongTokens::wait(const std::string& address, Time now) const {
  const auto found = guessers_.find(address);
  if (found == guessers_.end() || found->second.until <= now) return {};
  return std::chrono::ceil<std::chrono::seconds>(found->second.until - now);
}

std::uint32_t WrongTokens::note(const std::string& address, Time now) {
  std::erase_if(guessers_, [&](const auto& one) { return one.second.last + kForgiven < now; });
  if (guessers_.size() >= kMostGuessers && guessers_.count(address) == 0)
    guessers_.erase(std::min_element(guessers_.begin(), guessers_.end(), [](const auto& a, const auto& b) {
      return a.second.last < b.second.last;
    }));
  auto& guesser = guessers_[address];
  guesser.last = now;
  if (++guesser.mistakes >= kFree) {
    const auto doubled = std::chrono::seconds(1) * (1U << std::min(guesser.mistakes - kFree, 6U));
    guesser.until = now + std::min<std::chrono::seconds>(doubled, kLongestWait);
  }
  return guesser.mistakes;
}

}  // namespace processhub::monitor
