#include "core/api/publishing.hpp"

#include <utility>

#include "processhub/message.hpp"

namespace processhub {

Result<Bytes> publish_request(std::string_view topic, std::string_view message, Bytes body, bool reliable,
                              detail::LabelledBody labelled) {
  if (auto good = check_publication(topic, message, body); !good) return good.error();
  return encode(
      PublishArgs{std::string(topic), std::string(message), std::move(body), reliable, labelled.encode()});
}

}  // namespace processhub
