#include "core/store/postgresql/address.hpp"

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string_view>

#include "core/store/postgresql/libpq.hpp"

namespace processhub::store {

namespace {

struct FreeOptions {
  void operator()(PQconninfoOption* options) const { libpq().PQconninfoFree(options); }
};
using ConnectionOptions = std::unique_ptr<PQconninfoOption, FreeOptions>;

/// libpq would quote what it cannot read, and take the rest of a password for a host or a port.
ConnectionOptions parse_address(const std::string& where) {
  const auto rest = std::string_view(where).substr(where.find("//") + 2);
  const auto path = rest.substr(0, rest.find('?'));
  const auto host = path.rfind('@');
  if (host != std::string_view::npos && path.find(':') < host && path.find_first_of("@/") < host)
    throw std::runtime_error("the address cannot be read: write @ and / in a password as %40 and %2F");
  char* error = nullptr;
  if (ConnectionOptions options{libpq().PQconninfoParse(where.c_str(), &error)}) return options;
  std::string why = error != nullptr ? error : "out of memory";
  libpq().PQfreemem(error);
  if (!why.starts_with("invalid URI query parameter")) why = why.substr(0, why.find('"'));
  throw std::runtime_error("the address cannot be read: " + why.substr(0, why.find_last_not_of(": \n") + 1));
}

std::vector<std::string> list_in(const ConnectionOptions& options, std::string_view keyword) {
  std::vector<std::string> items;
  for (const auto* option = options.get(); option->keyword != nullptr; ++option) {
    if (option->keyword != keyword || option->val == nullptr) continue;
    items.emplace_back();
    for (const char c : std::string_view(option->val)) {
      if (c == ',')
        items.emplace_back();
      else
        items.back() += c;
    }
  }
  return items;
}

}  // namespace

std::vector<Host> hosts_of(const std::string& where) {
  const auto options = parse_address(where);
  const auto names = list_in(options, "host");
  const auto numbers = list_in(options, "hostaddr");
  const auto ports = list_in(options, "port");
  const auto count = std::max(names.size(), numbers.size());
  const auto is_complete = [count](const std::vector<std::string>& list) {
    return list.empty() || (list.size() == count && std::ranges::count(list, "") == 0);
  };
  // libpq fills the gaps of such lists, or says what is wrong with them.
  if (count == 0 || !is_complete(names) || !is_complete(numbers) ||
      (ports.size() > 1 && ports.size() != count))
    return {Host{}};
  std::vector<Host> hosts(count);
  for (std::size_t i = 0; i < count; ++i) {
    if (!names.empty()) hosts[i].name = names[i];
    if (!numbers.empty()) hosts[i].number = numbers[i];
    if (ports.size() > 1) hosts[i].port = ports[i].empty() ? "5432" : ports[i];
  }
  return hosts;
}

}  // namespace processhub::store
