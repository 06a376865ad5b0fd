// Finds a text in records, also in the forms in which the console shows them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "services/admin/model.h"

namespace re2 {
class RE2;
}

namespace barnabas::services::scan {

struct TextQuery {
  std::string text = {};  // any bytes
  bool in_key = true;
  bool in_value = true;
  bool in_headers = true;    // names and values
  bool ignore_case = false;  // by Unicode's simple case folding
  bool shows_bytes = false;  // hex also finds the bytes of content that is text
};

// Besides the bytes themselves, it finds JSON whatever its escapes and its white space are, and binary
// content by its hex form, such as "00 ff". Immutable; any thread.
class TextSearch {
 public:
  explicit TextSearch(TextQuery query);
  bool matches(const Record& record) const;

 private:
  struct Needle {
    std::string text;
    std::shared_ptr<const re2::RE2> folded = {};  // only for letters beyond ASCII
  };
  Needle needle(std::string text) const;
  bool finds(const Needle& needle, std::string_view content) const;
  bool is_in(std::string_view content) const;

  const TextQuery query_;
  std::vector<Needle> needles_;  // the text, and then its forms within JSON
  std::string bytes_;            // if the text is hex
  bool spans_tokens_ = false;    // JSON's white space can be within the text
};

}  // namespace barnabas::services::scan
