#include "tools/hubctl/ask/child_pages.hpp"

#include <algorithm>
#include <utility>

namespace processhub::hubctl {

Result<PartsAnswer> ChildPages::ask() {
  while (true) {
    list_.args = order_.next();
    auto page = ask_(list_);
    if (!page || page->code == ErrorCode{} || !order_.ask_otherwise(page->code)) return page;
  }
}

Result<PartsAnswer> ChildPages::next() {
  if (done_) return PartsAnswer{{}, Json::array()};
  auto page = ask();
  done_ = !page || !page->body.is_array();  // a dump that comes whole is a text
  if (done_) return page;
  done_ = page->code != ErrorCode{} || page->body.empty() ||
          !order_.go_on(page->body.size(), page->body.back().at("id"));
  auto& children = page->body.get_ref<Json::array_t&>();
  std::erase_if(children, [&](const Json& child) { return order_.had(child.at("id")); });
  return page;
}

}  // namespace processhub::hubctl
