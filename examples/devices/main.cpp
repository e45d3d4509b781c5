// example_devices NODE.INI PORT CALIBRATION_HOST CALIBRATION_PORT: a node, and in the same program a server
// for thermometers on 127.0.0.1:PORT. Each device gets its offset from GET /offsets/DEVICE at the calibration
// service.
#include <iostream>
#include <thread>

#include "server.hpp"

namespace {

using namespace devices;

int fail(const std::string& why) {
  std::cerr << why << '\n';
  return 1;
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 5) return fail("usage: example_devices NODE.INI PORT CALIBRATION_HOST CALIBRATION_PORT");
  const auto config = ph::HubConfig::from_file(argv[1]);
  if (!config) return fail(config.error().message);

  // In this order, because each is used by those after it.
  const auto calibration = make_http_client(argv[3], argv[4]);
  asio::io_context io;
  tcp::acceptor acceptor(io, *tcp::resolver(io).resolve(tcp::v4(), "127.0.0.1", argv[2]).begin());
  auto hub = ph::Hub::start(*config, worker_types(*calibration));
  if (!hub) return fail(hub.error().message);

  std::cout << "devices connect to " << acceptor.local_endpoint() << ", hubctl to " << hub->endpoint()
            << std::endl;
  asio::co_spawn(io, serve(std::move(acceptor), *hub), asio::detached);
  const std::jthread server([&io] { io.run(); });
  hub->wait_for_signal();  // hands the devices over to the other nodes
  io.stop();
  return hub->termination_reason().empty() ? 0 : fail(hub->termination_reason());
} catch (const std::exception& e) {
  return fail(e.what());
}
