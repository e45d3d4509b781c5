// keyed_caller NAME FIRST END NODE...: charges tabs with idempotency keys, in the rounds from FIRST to before
// END. It repeats a whole round until all its requests succeed, and then prints the number of the round and
// the sum of the answers. It remembers nothing, so a test can kill it and start it again at an earlier round.
#include <iostream>
#include <string>
#include <vector>

#include "tests/support/tab_messages.hpp"

namespace {

namespace ph = processhub;
using namespace tabs;

ph::Result<std::int64_t> try_round(ph::Client& client, const std::string& name, std::int64_t round) {
  std::vector<ph::Future<Bill>> calls;
  std::vector<ph::Future<void>> sends;
  for (auto n = round * kRequestsInRound; n < (round + 1) * kRequestsInRound; ++n) {
    const auto key = name + '-' + std::to_string(n);
    const Charge charge{cents_of(n)};
    if (n % 3 == 0) calls.push_back(client.call(tab_of(n), charge, {.idempotency_key = key}));
    if (n % 3 == 1) sends.push_back(client.send(tab_of(n), charge, {.idempotency_key = key}));
    if (n % 3 == 2) sends.push_back(client.call(tab_of(n - 1), PassOn{tab_of(n), key, charge.cents}));
  }
  for (const auto& send : sends)
    if (const auto sent = send.get(); !sent) return sent.error();
  std::int64_t sum = 0;
  for (const auto& call : calls) {
    const auto bill = call.get();
    if (!bill) return bill.error();
    sum += bill->cents;
  }
  return sum;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) return std::cerr << "usage: keyed_caller NAME FIRST END NODE...\n", 2;
  auto client = ph::Client::connect(
      {.nodes = std::vector<std::string>(argv + 4, argv + argc), .connect_timeout = std::chrono::minutes(1)});
  if (!client) return std::cerr << client.error().message << '\n', 1;
  for (auto round = std::stoll(argv[2]); round < std::stoll(argv[3]);) {
    const auto sum = try_round(*client, argv[1], round);
    if (sum) {
      std::cout << round++ << ' ' << *sum << std::endl;
      continue;
    }
    std::cerr << argv[1] << " repeats round " << round << ": " << sum.error().message << '\n';
    if (!sum.error().reason.empty() || sum.error().code == ph::ErrorCode::invalid) return 1;
  }
}
