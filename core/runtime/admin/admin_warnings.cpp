// The verb `warnings`: what is surprising about a send or a stop that a client is about to make.
#include <set>

#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/admin/admin_verbs.hpp"

namespace processhub::runtime {

namespace {

/// Empty: a durable child or entity has this id.
std::string why_no_receiver(const AdminAsked& r, const std::string& id) {
  using protocol::EntityKind;
  const auto child = r.hub.lookup(id);
  if (child && !child->spec.entity) return child->spec.durable ? "" : "the child '" + id + "' is not durable";
  const auto slash = id.find('/');
  if (slash == std::string::npos) return "there is no child '" + id + "'";
  const auto type = id.substr(0, slash);
  const auto kind = r.entity_types.kind_of(type + "/key");
  if (kind == EntityKind::none) return "no node declares the entity type '" + type + "'";
  if (slash + 1 == id.size()) return "the key of '" + id + "' is empty";
  return kind == EntityKind::durable ? "" : "the entity type '" + type + "' is not durable";
}

std::vector<std::string> durable_descendants(const AdminAsked& r, std::vector<std::string> parents) {
  std::set<std::string> met(parents.begin(), parents.end());  // a partition can leave a cycle of parents
  std::vector<std::string> durable;
  for (std::size_t next = 0; next < parents.size(); ++next)
    for (auto& child : r.hub.children_of(parents[next])) {
      if (!met.insert(child.spec.id).second) continue;
      if (child.spec.durable && r.who.rights.reaches(child.spec.id)) durable.push_back(child.spec.id);
      parents.push_back(std::move(child.spec.id));
    }
  return durable;
}

}  // namespace

void warn_about_request(AdminAsked& r) {
  const auto receiver = r.args.text_or("send", {});
  auto stopped = field_of<std::vector<std::string>>(r.args, "stop");
  r.args.done();
  std::erase_if(stopped, [&](const std::string& id) { return !r.who.rights.reaches(id); });
  auto out = Json::array();
  if (!receiver.empty() && r.who.rights.reaches(receiver))
    if (const auto why = why_no_receiver(r, receiver); !why.empty())
      out.push_back(why + ", and only a durable child or entity handles a sent message; see hubctl messages");
  if (const auto durable = durable_descendants(r, std::move(stopped)); !durable.empty())
    out.push_back("this also erases the stored state of " +
                  (durable.size() == 1 ? "the durable descendant '"
                                       : std::to_string(durable.size()) + " durable descendants, such as '") +
                  durable.front() + "'");
  r.ok(out);
}

}  // namespace processhub::runtime
