#include "transport/assembly/client_json.hpp"

namespace processhub::assembly {

namespace {

/// Reads the value of an answer; an error code without `also` in the value is an error.
template <class T, class Read>
Result<T> read_answer(std::string_view answer, const char* also, Read read) {
  if (answer.empty()) return {ErrorCode::unknown, "the node sent an empty answer"};
  const auto code = static_cast<ErrorCode>(answer.front());
  try {
    auto json = json_of(answer.substr(1));
    const bool has_value = also != nullptr && json.is_object() && json.contains(also);
    if (code != ErrorCode{} && !has_value) {
      return Error{code, json.is_object() ? json.value("error", std::string()) : std::string()};
    }
    return read(std::move(json));
  } catch (const std::exception& e) {
    return {ErrorCode::unknown, std::string("the node's answer cannot be read: ") + e.what()};
  }
}

template <class T>
T message_in(Json json) {
  return runtime::unpacked<T>({"the answer", std::move(json), runtime::AdminArgs::Unknown::ignored});
}

template <class T>
Result<std::vector<T>> read_list(std::string_view answer) {
  return read_answer<std::vector<T>>(answer, nullptr, [](Json json) {
    std::vector<T> out;
    for (auto& element : json) out.push_back(message_in<T>(std::move(element)));
    return out;
  });
}

}  // namespace

Result<Json> json_of_spec(const ChildSpec& spec) try {
  return json_of(runtime::packed(spec), JsonUse::display);
} catch (const BadRequest& e) {
  return {ErrorCode::invalid, "child '" + spec.id + "': the arguments are " + e.what()};
}

Result<StartResult> read_start(std::string_view answer) {
  return read_answer<StartResult>(answer, "children", message_in<StartResult>);
}

Result<runtime::StopPart> read_stop(std::string_view answer) {
  return read_answer<runtime::StopPart>(answer, "children", message_in<runtime::StopPart>);
}

Result<void> read_nothing(std::string_view answer) {
  return read_answer<void>(answer, nullptr, [](const Json&) { return Result<void>(); });
}

Result<ChildInfo> read_child(std::string_view answer) {
  return read_answer<ChildInfo>(answer, nullptr, runtime::child_with_spec);
}

Result<std::vector<ChildInfo>> read_children(std::string_view answer) { return read_list<ChildInfo>(answer); }
Result<std::vector<NodeInfo>> read_nodes(std::string_view answer) { return read_list<NodeInfo>(answer); }

}  // namespace processhub::assembly
