// A host that sends garbage, floods or stalls is ended, and harms nobody else.
#include <doctest/doctest.h>

#include <csignal>
#include <random>

#include "core/protocol/wire/request_codec.hpp"
#include "core/runtime/hosts/host_frames.hpp"
#include "tests/support/sanitized.hpp"
#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace processhub::hub_test::host_frames_test {
namespace {

namespace host = runtime::host;

/// Writes the body of a message into its host's socket, past the library.
class Vandal final : public Worker {
 public:
  static void handlers(Handlers<Vandal>& h) { h.on_raw<&Vandal::write>(); }
  Total& state() { return state_; }

 private:
  Result<Bytes> write(std::string_view message, std::string_view body) {
    if (message == "pid") return std::to_string(::getpid());
    while (::write(host::kSocketFd, body.data(), body.size()) > 0 && message == "flood") {
    }
    if (message == "stall") ::pause();
    return Bytes();
  }
  Total state_{};
};
const auto& kTypes = test::hosted_types().add<Vandal>("vandal");

/// Mostly a frame of a known kind, whose elements may or may not fit.
Bytes random_frame(std::mt19937_64& random) {
  // Each letter is the type of an element: number, text, error, flag, request; 0 is nil.
  static const std::vector<std::pair<std::string, std::string>> kKinds{
      {"reply", "net"},         {"refuse", "e"},       {"cast", "ttt"},
      {"broadcast", "tttf"},    {"call", "ntttnff0t"}, {"after", "nn"},
      {"every", "nn"},          {"monitor", "nt"},     {"cancel", "n"},
      {"forget_reminder", "t"}, {"unsubscribe", "t"},  {"finish", ""},
      {"send", "tttnt"},        {"remind", "tntt"},    {"publish", "tttf"},
      {"subscribe", "t"},       {"context", ""},       {"topic", ""},
      {"hub", "ntff"},          {"submit", "nr"},      {"warn", "t"},
      {"trace", "t"},           {"table_meet", "f"},   {"table_keep", "nn"},
      {"table_write", "ntt"},   {"table_read", "n"},   {"wake", "n"},
      {"done", "ntt"},          {"threw", "tt"},       {"hello", "n"}};
  const auto pick = [&](const auto& all) {
    return *(all.begin() + static_cast<std::ptrdiff_t>(random() % all.size()));
  };
  const auto [kind, elements] = pick(kKinds);
  Bytes frame(host::kLengthSize, '\0');
  protocol::Writer writer(frame);
  writer.array(elements.size() + 1);
  writer.text(kind);
  for (const char fitting : elements) {
    const char element = random() % 16 == 0 ? pick(std::string_view("ntef")) : fitting;
    if (element == 'n') writer.uint(random() >> (random() % 3 == 0 ? random() % 64 : 61));
    if (element == 't')
      writer.text(pick(std::vector<std::string>{"", "x", "a.>", "ph.send", "ph.keyed", "ph.find", "\xff\n",
                                                Bytes(300, 'y')}));
    if (element == 'e') put(writer, host::ErrorFields{static_cast<ErrorCode>(random() % 22)});
    if (element == '0') writer.nil();
    if (element == 'f') writer.boolean(random() % 2 == 0);
    if (element == 'r')
      writer.binary(protocol::encode_request(
          pick(std::vector<request::Any>{request::Leave{}, request::Restart{"x"}, request::Dispatch{},
                                         request::Start{{{}}}, request::Stop{StopBy{9}}})));
  }
  protocol::store_le(frame.data(), static_cast<std::uint32_t>(frame.size() - host::kLengthSize));
  if (random() % 8 == 0) frame[random() % frame.size()] = static_cast<char>(random());
  return frame;
}

struct Lab : HostedHub {
  explicit Lab(std::chrono::milliseconds deadline)
      : HostedHub([=](HubConfig& c) { c.handler_deadline = deadline; }) {
    start({.id = "bystander"});
    ask<Total>("bystander", Add{1});
  }
  Result<Bytes> attack(const char* message, Bytes bytes, bool durable = false) {
    const auto id = "v" + std::to_string(++attacks);
    start({.id = id, .type = "vandal", .durable = durable});
    const auto pid = std::stoi(hub->call_raw(id, "pid", {}, CallOptions{kPatience}).get().value());
    auto answer = hub->call_raw(id, message, std::move(bytes), CallOptions{kPatience}).get();
    REQUIRE(hub->erase_child(id).get());
    REQUIRE(total("bystander") == 1);
    // A forged result leaves the host out of step, and it could die in the next worker's start.
    if (test::has_process(pid)) ::kill(pid, SIGKILL);
    REQUIRE(eventually([&] { return !test::has_process(pid); }));
    return answer;
  }
  int attacks = 0;
};

TEST_CASE("fuzz: random frames from a host end at most that host") {
  Lab lab(kSanitized ? 1s : 300ms);
  const char* wanted = std::getenv("PH_HOST_FUZZ_SEEDS");
  int hosts_ended = 0;
  for (std::uint64_t seed = 1; seed <= (wanted != nullptr ? std::stoull(wanted) : 25); ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    Bytes frames;
    for (auto count = 1 + random() % 6; count > 0; --count) frames += random_frame(random);
    const auto answer = lab.attack("once", frames, seed % 2 == 0);
    // A forged refusal can have any code, but has no message.
    CHECK((answer || answer.error().code != ErrorCode::timeout || answer.error().message.empty()));
    if (!answer && answer.error().message.find("its host") != std::string::npos) ++hosts_ended;
  }
  CHECK(hosts_ended > 10);
}

TEST_CASE("fuzz: a host that floods, stalls or claims a huge frame is ended") {
  const auto frames = [](auto... fields) {
    Bytes many;
    for (unsigned i = 0; i < 1'000; ++i) host::append_frame(many, fields...);
    return many;
  };
  const auto why = [](const Result<Bytes>& answer) { return answer.error().message; };
  using Text = std::string_view;
  Lab patient(kPatience);
  CHECK(why(patient.attack("flood", frames("cancel", 1U))).find("million frames") != std::string::npos);
  CHECK(why(patient.attack("flood", frames("call", 1U, Text("nobody")))).find("mailbox_limit") !=
        std::string::npos);
  CHECK(why(patient.attack("stall", "\xff\xff\xff\x7f?")).find("the limit is") != std::string::npos);
  Lab quick(1s);
  CHECK(why(quick.attack("stall", Bytes("\x10\0\0\0\x91", 5))).find("handler_deadline") != std::string::npos);
  // It asks without reading the results, so the node cannot write.
  CHECK(why(quick.attack("flood", frames("context"))).find("handler_deadline") != std::string::npos);
}

}  // namespace
}  // namespace processhub::hub_test::host_frames_test
