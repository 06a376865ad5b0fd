#include "security/aws/xml.h"

#include <pugixml.hpp>

#include "common/strings/text.h"

namespace barnabas::security::aws {

// The name of an object keeps its line ends, and may be only white space.
Xml::Xml(std::string_view text)
    : document_(std::make_unique<pugi::xml_document>()),
      is_well_formed_(document_->load_buffer(
          text.data(), text.size(), pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata_single,
          pugi::encoding_utf8)) {}

Xml::~Xml() = default;

bool Xml::is_whole(std::string_view root) const {
  return is_well_formed_ && document_->document_element().name() == root;
}

std::vector<std::string> Xml::texts(std::string_view name) const {
  std::vector<std::string> found;
  (void)document_->find_node([&](pugi::xml_node node) {  // finds nothing, and so visits all
    if (node.name() != name) return false;
    found.emplace_back();
    for (const pugi::xml_node part : node.children()) found.back() += part.value();
    return false;
  });
  return found;
}

std::string Xml::text(std::string_view name) const {
  const std::vector<std::string> all = texts(name);
  return all.empty() ? "" : std::string(trim(all.front()));
}

}  // namespace barnabas::security::aws
