#include "http_client.hpp"

#include <chrono>
#include <thread>

#include "asio.hpp"
// Then Beast, which includes Asio.
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

namespace devices {

namespace {

namespace beast = boost::beast;
namespace http = beast::http;
namespace ph = processhub;

class BeastClient final : public HttpClient {
 public:
  BeastClient(std::string host, std::string port) : host_(std::move(host)), port_(std::move(port)) {}
  BeastClient(const BeastClient&) = delete;
  BeastClient& operator=(const BeastClient&) = delete;
  ~BeastClient() override { io_.stop(); }

  void get(std::string target, Callback done) override {
    asio::co_spawn(io_, answer(std::move(target), std::move(done)), asio::detached);
  }

 private:
  asio::awaitable<void> answer(std::string target, Callback done) {
    try {
      tcp::resolver resolver(io_);
      const auto addresses = co_await resolver.async_resolve(host_, port_, asio::use_awaitable);
      beast::tcp_stream stream(io_);
      stream.expires_after(std::chrono::seconds(3));
      co_await stream.async_connect(addresses, asio::use_awaitable);
      http::request<http::empty_body> request(http::verb::get, target, 11);
      request.set(http::field::host, host_);
      co_await http::async_write(stream, request, asio::use_awaitable);
      beast::flat_buffer buffer;
      http::response<http::string_body> response;
      co_await http::async_read(stream, buffer, response, asio::use_awaitable);
      if (response.result() == http::status::ok) co_return done(std::move(response.body()));
      done({ph::ErrorCode::system, "HTTP status " + std::to_string(response.result_int())});
    } catch (const boost::system::system_error& failure) {
      done({ph::ErrorCode::system, failure.what()});
    }
  }

  const std::string host_;
  const std::string port_;
  asio::io_context io_{};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  std::jthread thread_{[this] { io_.run(); }};
};

}  // namespace

std::unique_ptr<HttpClient> make_http_client(std::string host, std::string port) {
  return std::make_unique<BeastClient>(std::move(host), std::move(port));
}

}  // namespace devices
