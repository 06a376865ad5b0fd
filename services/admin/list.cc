#include "services/admin/list.h"

#include <algorithm>
#include <iterator>

#include "common/encoding/base64.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::services {
namespace {

// Other requests wait while the server's thread makes one part.
constexpr std::size_t kListPartBytes = 32 * 1024;

struct ListSelection {
  std::string filter;  // in lower case
  std::size_t page_size = SIZE_MAX;
  std::string after;  // the last key of the previous page
  bool is_page = false;
};

Result<ListSelection, std::string> read_list_selection(const Request& request) {
  ListSelection selection;
  selection.filter = lower_case(request.query_value("filter").value_or(""));
  if (const auto text = request.query_value("page_size")) {
    const std::int32_t size = parse_number<std::int32_t>(*text).value_or(0);
    if (size < 1) return unexpected(concat("'page_size' must be an integer from 1 to ", INT32_MAX, "."));
    selection.page_size = static_cast<std::size_t>(size);
    selection.is_page = true;
  }
  if (const auto text = request.query_value("page_token")) {
    const auto key = base64_decode(*text, Base64::kUrlSafe);
    if (!key || key->empty() || key->back() != 0)
      return unexpected(std::string("'page_token' must come from the 'next' link of a list."));
    selection.after = as_text(*key);
    selection.is_page = true;
  }
  return selection;
}

// Makes the body of one list, part by part. Used by one thread at a time: the server's, or that which
// has read a batch. The response keeps it alive.
class ListWriter : public std::enable_shared_from_this<ListWriter> {
 public:
  ListWriter(RequestPtr request, ListSelection selection, NextBatch next_batch)
      : request_(std::move(request)), selection_(std::move(selection)), next_batch_(std::move(next_batch)) {}

  Response start(const Json& head, ListBatch batch) {
    std::string opening = to_text(head);
    opening.back() = ',';
    take(std::move(batch));
    const BodyPart first = fill();
    Response response{.body = concat(opening, R"("data":[)", first.bytes)};
    if (first.then == BodyPart::Then::kMore)
      response.more = [self = shared_from_this()](PartSink sink) { self->next(std::move(sink)); };
    return response;
  }

 private:
  void next(PartSink sink) {
    if (at_ < chosen_.size()) return sink(fill());
    next_batch_([self = shared_from_this(), sink = std::move(sink)](Outcome<ListBatch> batch) mutable {
      // The list stays open, so the body is no valid JSON.
      if (!batch) return sink({"\n" + response_of(batch.error()).body, BodyPart::Then::kAbort});
      self->take(std::move(*batch));
      sink(self->fill());
    });
  }

  void take(ListBatch batch) {
    batch_ = std::move(batch);
    chosen_.clear();
    at_ = 0;
    for (std::size_t index = 0; index < batch_.keys.size(); ++index) {
      const std::string& key = batch_.keys[index];
      if (key > selection_.after && lower_case(key).contains(selection_.filter)) chosen_.push_back(index);
    }
    if (selection_.is_page)
      std::ranges::sort(chosen_, {}, [this](std::size_t index) -> auto& { return batch_.keys[index]; });
  }

  BodyPart fill() {
    std::string text;
    for (; at_ < chosen_.size(); ++at_) {
      if (sent_ == selection_.page_size) return {text + closing(next_url()), BodyPart::Then::kEnd};
      if (text.size() >= kListPartBytes) return {std::move(text)};
      if (sent_++ > 0) text += ',';
      text += to_text(batch_.json(chosen_[at_]));
      last_key_ = batch_.keys[chosen_[at_]];
    }
    if (!batch_.is_last) return {std::move(text)};
    return {text + closing(nullptr), BodyPart::Then::kEnd};
  }

  std::string own_url() const { return request_->base_url + request_->path; }
  std::string next_url() const {
    return concat(own_url(), "?page_token=", base64_encode(as_bytes(last_key_), Base64::kUrlSafe),
                  request_->query_without({"page_token"}));
  }
  // The metadata comes last, because only then is it known whether a page follows.
  std::string closing(Json next_page) const {
    return concat(R"(],"metadata":)", to_text({{"self", own_url()}, {"next", std::move(next_page)}}), "}");
  }

  const RequestPtr request_;
  const ListSelection selection_;
  const NextBatch next_batch_;
  ListBatch batch_;
  std::vector<std::size_t> chosen_;  // indexes into batch_, in the order in which they are sent
  std::size_t at_ = 0;               // in chosen_
  std::size_t sent_ = 0;
  std::string last_key_;
};

}  // namespace

std::string detail::key_part(std::string_view name) {
  return concat(name, '\0');
}

// The number of digits comes first, so that 9 sorts before 10.
std::string detail::key_part(std::int64_t number) {
  const std::string digits = std::to_string(number);
  return concat(static_cast<char>(digits.size()), digits, '\0');
}

std::string detail::key_part(const TopicPartition& partition) {
  return list_key(partition.topic, partition.partition);
}

// The list reports invalid parameters when it is sent.
detail::Page detail::page_of(const Request& request, const std::vector<std::string>& keys) {
  Page page;
  const auto selection = read_list_selection(request);
  for (std::size_t index = 0; selection && index < keys.size(); ++index) {
    if (!lower_case(keys[index]).contains(selection->filter)) continue;
    ++page.matches;
    if (keys[index] > selection->after && page.indexes.size() <= selection->page_size)
      page.indexes.push_back(index);
  }
  return page;
}

Response list_response(RequestPtr request, const Json& head, ListBatch first, NextBatch next) {
  auto selection = read_list_selection(*request);
  if (!selection) return error_response(400, selection.error());
  return std::make_shared<ListWriter>(std::move(request), std::move(*selection), std::move(next))
      ->start(head, std::move(first));
}

std::string page_start(const Request& request) {
  return read_list_selection(request).value_or(ListSelection()).after;
}

std::vector<QueryParameter> list_parameters() {
  return {{"filter", "string", "Only items with a name or id that contains this text, in any letter case."},
          {"page_size", "integer", "At most so many items, with a 'next' link to the rest; all by default."},
          {"page_token", "string", "Where the page begins; used by the 'next' link."}};
}

}  // namespace barnabas::services
