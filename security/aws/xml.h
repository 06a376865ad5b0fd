// Reads values from the XML that the services of AWS return.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace pugi {
class xml_document;
}

namespace barnabas::security::aws {

// Of a malformed document, it has the elements before the fault.
class Xml {
 public:
  explicit Xml(std::string_view text);
  ~Xml();

  // Whether the document is well-formed, and has this root element.
  bool is_whole(std::string_view root) const;
  // The texts of all elements with this name, at any depth.
  std::vector<std::string> texts(std::string_view name) const;
  // That of the first such element, trimmed; empty if there is none.
  std::string text(std::string_view name) const;

 private:
  const std::unique_ptr<pugi::xml_document> document_;
  const bool is_well_formed_;
};

}  // namespace barnabas::security::aws
