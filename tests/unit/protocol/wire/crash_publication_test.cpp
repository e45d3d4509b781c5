// The publication that the crash handler encodes by hand is an ordinary SpecDelta.
#include "core/protocol/wire/crash_publication.hpp"

#include <doctest/doctest.h>

#include <string>

#include "core/base/hash.hpp"
#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace crash_publication_test {

using namespace processhub;
using namespace processhub::protocol;

TEST_CASE("crash publication: it decodes to the crash mark, and the longest one fits the reserved buffer") {
  const auto node = NodeId::of(std::string(255, 'n'), ~0ULL);
  for (const auto uid : {Uid{}, Uid{node, 7}, Uid{NodeId::of(std::string(255, 'o'), 3), ~0ULL}}) {
    const CrashMark mark{.node = node,
                         .child = std::string(255, 'c'),
                         .spec = ~0ULL,
                         .cause = std::string(95, 's'),
                         .place = std::string(319, 'p'),
                         .time_us = 1ULL << 60,
                         .isolated_type = std::string(255, 't'),
                         .uid = uid};
    Bytes frame = "earlier content";
    write_crash_publication(
        frame, "hub",
        {mark.node, mark.child, mark.spec, mark.cause, mark.place, mark.time_us, mark.isolated_type, uid});
    CHECK(frame.size() <= kCrashPublicationCapacity);

    std::string_view in = frame;
    REQUIRE(take_preamble(in) == FrameType::publish);
    const auto header = take_publish_header(in).value();
    CHECK(header.hub == hash64("hub"));
    CHECK(header.node == node.hash());
    const auto part = take_part(in).value();
    CHECK(in.empty());
    CHECK(part.kind == message_kind<SpecDelta>());
    CHECK(encode_body(decode_body<SpecDelta>(part.body).value()) ==
          encode_body(SpecDelta{.crashes = {mark}}));
  }
}

}  // namespace crash_publication_test
