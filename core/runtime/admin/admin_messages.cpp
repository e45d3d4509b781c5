#include "core/runtime/admin/admin_messages.hpp"

#include <charconv>

namespace processhub::runtime {

namespace {

/// Takes what stands behind the last `separator` off `text`.
std::uint64_t take_number(std::string_view& text, char separator) {
  const auto at = text.rfind(separator);
  std::uint64_t value = 0;
  const auto from = at == std::string_view::npos ? 0 : at + 1;
  std::from_chars(text.data() + from, text.data() + text.size(), value);
  text = text.substr(0, at == std::string_view::npos ? 0 : at);
  return value;
}

/// The arguments as a value if they are msgpack, which hubctl wrote; else as they are.
Json json_of_args(const Bytes& args) {
  try {
    return json_of(args);
  } catch (const BadRequest&) {
    return Json::binary({args.begin(), args.end()});
  }
}

}  // namespace

void parse_instance(Instance& instance, std::string_view ref, std::string_view generation) {
  instance.ref.serial = take_number(ref, '/');
  const auto incarnation = take_number(ref, '/');
  instance.generation.node = instance.ref.node = NodeId::of(ref, incarnation);
  generation = generation.substr(0, generation.find('@'));
  instance.generation.restarts = static_cast<std::uint32_t>(take_number(generation, '.'));
  instance.generation.epoch = take_number(generation, '.');
}

Json spec_json(ChildSpec spec) {
  spec.args = {};
  spec.metadata.clear();
  return json_of(packed(spec));
}

Json to_json_with_spec(const ChildInfo& child) {
  auto out = json_of(packed(child));
  auto& spec = out["spec"] = spec_json(child.spec);
  if (!child.spec.args.empty()) spec["args"] = json_of_args(child.spec.args.bytes());
  out["metadata"] = child.spec.metadata;
  return out;
}

ChildInfo child_with_spec(Json json) {
  constexpr auto kIgnored = AdminArgs::Unknown::ignored;
  AdminArgs args("child", std::move(json), kIgnored);
  ChildInfo child;
  Message<ChildInfo>::fields(child, FieldReader(args));
  if (auto spec = args.take("spec")) child.spec = unpacked<ChildSpec>({"spec", std::move(*spec), kIgnored});
  child.spec.metadata = field_of<Metadata>(args, "metadata");
  return child;
}

}  // namespace processhub::runtime
