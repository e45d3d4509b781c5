// subscriber ENDPOINT: subscribes to the topic `news`, says so, and ends with its first message.
#include <chrono>
#include <iostream>
#include <processhub/client.hpp>

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const processhub::Promise<void> heard;
  auto client = processhub::Client::connect({.nodes = {argv[1]}});
  if (!client) return std::cout << client.error().message, 1;
  const auto subscribed = client->subscribe("news", [&](const auto&) { heard.complete({}); });
  if (!subscribed) return std::cout << subscribed.error().message, 1;
  std::cout << "subscribed" << std::endl;
  return heard.future().wait_for(std::chrono::minutes(1)) ? 0 : 1;
}
