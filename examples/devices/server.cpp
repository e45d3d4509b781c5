#include "server.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <stdexcept>

namespace devices {

namespace {

constexpr std::uint32_t kLargestFrame = 64 * 1024;

/// The name becomes a child's id and part of a URL.
bool is_device_name(const std::string& name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-'; };
  return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, is_plain);
}

/// A device's first reading starts its worker.
asio::awaitable<ph::Result<Status>> record(ph::Hub& hub, const Reading& reading) {
  if (!is_device_name(reading.device()))
    co_return ph::Error::of("bad_name", "use letters, digits and hyphens");
  auto status = co_await ph::async_wait(hub.call(reading.device(), reading), asio::use_awaitable);
  if (status || status.error().code != ph::ErrorCode::no_such_child) co_return status;
  const ph::ChildSpec spec{.id = reading.device(), .type = "device"};
  const auto running = co_await ph::async_wait(hub.ensure_child(spec), asio::use_awaitable);
  if (!running) co_return running.error();
  co_return co_await ph::async_wait(hub.call(reading.device(), reading), asio::use_awaitable);
}

asio::awaitable<void> session(tcp::socket socket, ph::Hub& hub) {
  for (Reading reading;;) {
    co_await read_frame(socket, reading);
    const auto status = co_await record(hub, reading);
    Receipt receipt;
    if (status)
      *receipt.mutable_status() = *status;
    else if (const auto& error = status.error(); error.reason.empty())
      receipt.set_error(std::string(to_string(error.code)));
    else
      receipt.set_error(error.reason);
    co_await write_frame(socket, receipt);
  }
}

}  // namespace

asio::awaitable<void> serve(tcp::acceptor acceptor, ph::Hub& hub) {
  for (;;) {
    auto socket = co_await acceptor.async_accept(asio::use_awaitable);
    asio::co_spawn(acceptor.get_executor(), session(std::move(socket), hub), asio::detached);
  }
}

asio::awaitable<void> write_frame(tcp::socket& socket, const google::protobuf::MessageLite& message) {
  const std::uint32_t size = htonl(static_cast<std::uint32_t>(message.ByteSizeLong()));
  std::string frame(reinterpret_cast<const char*>(&size), sizeof size);
  message.AppendToString(&frame);
  co_await asio::async_write(socket, asio::buffer(frame), asio::use_awaitable);
}

asio::awaitable<void> read_frame(tcp::socket& socket, google::protobuf::MessageLite& message) {
  std::uint32_t size = 0;
  co_await asio::async_read(socket, asio::buffer(&size, sizeof size), asio::use_awaitable);
  if (ntohl(size) > kLargestFrame) throw std::length_error("the frame is too large");
  std::string bytes(ntohl(size), '\0');
  co_await asio::async_read(socket, asio::buffer(bytes), asio::use_awaitable);
  if (!message.ParseFromString(bytes)) throw std::invalid_argument("the frame is not a valid message");
}

}  // namespace devices
