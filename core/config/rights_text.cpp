#include "core/config/rights_text.hpp"

#include <array>
#include <tuple>
#include <utility>

#include "core/api/system_messages.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/written_value.hpp"
#include "processhub/topic.hpp"

namespace processhub::config {
namespace {

constexpr std::array kRights{Right::read,  Right::call,    Right::subscribe,
                             Right::query, Right::operate, Right::node};

Result<void> add_right(Rights& to, const std::string& word) {
  const auto name = lower_case(word);
  for (const auto right : kRights)
    if (name == to_string(right)) return to.listed.push_back(right), Result<void>();
  return {ErrorCode::invalid, "`rights`: '" + shortened(word) + "' is not one of " +
                                  listed(kRights, [](Right right) { return to_string(right); })};
}

/// An entry is a prefix with or without its star. With {user} it needs the star, or ad would reach cart/ada.
Result<void> add_id(Rights& to, const std::string& word) {
  const bool has_star = word.ends_with('*');
  auto begin = word.substr(0, word.size() - (has_star ? 1 : 0));
  if (begin.empty() || begin.find('*') != std::string::npos)
    return {ErrorCode::invalid, "`ids` lists id prefixes, such as shop-*"};
  if (has_star && begin.ends_with(kUserPlaceholder))
    return {ErrorCode::invalid,
            "`ids`: {user}* would reach the ids of users with longer names; write {user} or {user}/*"};
  const bool is_whole = !has_star && begin.find(kUserPlaceholder) != std::string::npos;
  (is_whole ? to.whole_ids : to.ids).push_back(std::move(begin));
  return {};
}

Result<void> add_message(Rights& to, const std::string& word) {
  if (has_system_prefix(word) || word.find_first_of("*{") != std::string::npos)
    return {ErrorCode::invalid, "`messages` lists whole names of messages, not '" + shortened(word) + "'"};
  to.messages.push_back(word);
  return {};
}

Result<void> add_topic(Rights& to, const std::string& word) {
  if (const auto good = check_topic_pattern(word); !good)
    return {ErrorCode::invalid, "`topics`: " + good.error().message};
  to.topics.push_back(word);
  return {};
}

Result<void> add_publish(Rights& to, const std::string& word) {
  if (const auto good = check_topic_pattern(word); !good)
    return {ErrorCode::invalid, "`publish`: " + good.error().message};
  to.publishes.push_back(word);
  return {};
}

Result<void> check_placeholder(const std::string& line, std::string_view word, bool has_user) {
  const auto at = word.find(kUserPlaceholder);
  const auto refuse = [&](const char* why) { return Error{ErrorCode::invalid, "`" + line + "`: " + why}; };
  if (at == std::string_view::npos)
    return lower(word).find(kUserPlaceholder) == std::string::npos ? Result<void>()
                                                                   : refuse("write {user} in lower case");
  if (!has_user) return refuse("{user} needs a token with `user_header`");
  if (at == 0 || word.find('*') < at)
    return refuse("{user} needs a fixed text before it, such as cart/{user}");
  return word.rfind(kUserPlaceholder) == at ? Result<void>() : refuse("an entry can have {user} only once");
}

using AddWord = Result<void> (*)(Rights&, const std::string&);

Result<void> read_line(Rights& to, const std::string& line, const std::string& text, AddWord add,
                       bool has_user) {
  if (text.empty()) return {};
  const auto words = words_of(text);
  if (!words) return {ErrorCode::invalid, "`" + line + "`: " + words.error().message};
  if (words->empty()) return {ErrorCode::invalid, "`" + line + "` lists nothing"};
  for (const auto& word : *words) {
    if (auto added = add(to, word); !added) return added;
    if (auto good = check_placeholder(line, word, has_user); !good) return good;
  }
  if (line == "rights" || line == "publish" || !to.has(Right::node)) return {};
  if (to.listed.empty())
    return {ErrorCode::invalid, "`" + line + "` needs `rights`; add a line such as `rights = call`"};
  return {ErrorCode::invalid,
          "`" + line + "` needs `rights` without `node`, because a node reaches every child"};
}

}  // namespace

Result<Rights> read_rights(const WrittenRights& written) {
  Rights out;
  for (const auto& [line, text, add] :
       {std::tuple("rights", &written.rights, &add_right), std::tuple("ids", &written.ids, &add_id),
        std::tuple("messages", &written.messages, &add_message),
        std::tuple("topics", &written.topics, &add_topic),
        std::tuple("publish", &written.publish, &add_publish)})
    if (const auto read = read_line(out, line, *text, add, written.has_user); !read)
      return Error::of(line, read.error().message);
  return out;
}

}  // namespace processhub::config
