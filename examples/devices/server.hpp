// The TCP server for devices. It runs on the program's io_context, and passes each reading to its worker.
#pragma once

#include <string>

#include "asio.hpp"
#include "device.hpp"

namespace devices {

/// Accepts connections until the io_context stops. `hub` must live as long as that runs.
asio::awaitable<void> serve(tcp::acceptor acceptor, ph::Hub& hub);

/// A message with its size in front. Both throw if the connection ends.
asio::awaitable<void> write_frame(tcp::socket& socket, const google::protobuf::MessageLite& message);
asio::awaitable<void> read_frame(tcp::socket& socket, google::protobuf::MessageLite& message);

}  // namespace devices
