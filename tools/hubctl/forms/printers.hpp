// Printers for answers that arrive in parts, so that hubctl never holds a whole list.
#pragma once

#include <cstddef>
#include <ostream>
#include <set>
#include <string>

#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/line/command_line.hpp"

namespace processhub::hubctl {

/// The answer to a start or stop, as its parts come. JSON goes out at once, and is one object
/// in the end. For text no more is kept than the summary shows.
class ChangePrinter {
 public:
  /// `named`: how many children the request names; 0: nobody knows.
  ChangePrinter(std::ostream& out, bool json, std::size_t named) : out_(out), json_(json), named_(named) {}

  /// The answer to a part, or the error that ends the request.
  void add(Json part);
  /// Some part was carried out.
  bool begun() const { return begun_; }
  /// Ends the JSON, with these fields, too. Gives the answer for the printers of tables.hpp.
  Json end(const Json& fields = Json::object());

 private:
  void add_child(Json child);

  std::ostream& out_;
  const bool json_;
  const std::size_t named_;
  bool begun_ = false;
  Json whole_ = Json::object();  ///< all but the children; of what went wrong the first counts
  Json shown_ = Json::array();
  std::set<std::string> nodes_{};
  std::size_t done_ = 0;
  std::size_t failed_ = 0;
  std::size_t undone_ = 0;
};

/// Prints a list of children while it comes, as if it had come as a whole.
class ListPrinter {
 public:
  ListPrinter(std::ostream& out, const Command& command);

  void add(const Json& children);
  void end();
  bool any() const { return any_; }

 private:
  std::ostream& out_;
  bool json_;
  ChildrenTable table_;
  bool any_ = false;
};

}  // namespace processhub::hubctl
