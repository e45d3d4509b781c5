// A node that moves money from Ada to Bob. Run it again: the balances are in bank.db.
#include <iostream>

#include "bank.hpp"

namespace {

int fail(const ph::Error& error) {
  std::cerr << error.message << '\n';
  return 1;
}

}  // namespace

int main() {
  ph::WorkerTypes types;
  auto hub = ph::Hub::start({.store = "sqlite:bank.db"}, add_bank(types));
  if (!hub) return fail(hub.error());
  if (const auto paid_in = hub->call("account/ada", Deposit{800}).get(); !paid_in)
    return fail(paid_in.error());
  const auto left = hub->call("account/ada", Pay{"bob", 500}).get();  // nobody started ada or bob
  if (!left) return fail(left.error());
  std::cout << "Ada has " << left->cents << " cents left\n";
}
