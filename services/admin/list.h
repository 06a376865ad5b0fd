// Sends lists: filtered, in pages or whole, and streamed if they are long. Include only in .cc files.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "services/admin/job.h"

namespace barnabas::services {

namespace detail {
std::string key_part(std::string_view name);
std::string key_part(std::int64_t number);
std::string key_part(const TopicPartition& partition);
struct Page {
  std::vector<std::size_t> indexes;  // ascending
  std::size_t matches = 0;
};
Page page_of(const Request& request, const std::vector<std::string>& keys);
}  // namespace detail

// The names and numbers that identify an item in its list. Keys sort as their parts do, and the key of the
// first parts is a prefix of the whole key. The filter searches in them, and a page token holds one.
template <class... Parts>
std::string list_key(const Parts&... parts) {
  return (detail::key_part(parts) + ...);
}

// Consecutive items of a list. An item becomes JSON only when the client is ready for it.
struct ListBatch {
  std::vector<std::string> keys;
  std::function<Json(std::size_t index)> json;
  bool is_last = true;
};

// `key`: a member, or a function of the item, with a list_key() or one part of it. `show(item)` returns
// the JSON; it is called later, so it must own what it captures.
template <class Item, class Key, class Show>
ListBatch list_batch(std::vector<Item> items, Key key, Show show) {
  ListBatch batch;
  for (const Item& item : items) batch.keys.push_back(list_key(std::invoke(key, item)));
  batch.json = [items = std::move(items), show = std::move(show)](std::size_t index) {
    return show(items[index]);
  };
  return batch;
}

// For a list that is too large to be read at once. Calls back, on any thread, with the next batch, whose keys
// follow those of the previous ones. Must not block.
using NextBatch = std::function<void(std::move_only_function<void(Outcome<ListBatch>)>)>;

// `head`: the fields besides data and metadata; at least kind. The whole list keeps the order of the items;
// pages are in the order of the keys.
Response list_response(RequestPtr request, const Json& head, ListBatch first, NextBatch next = {});
// The key after which the requested page begins. Batches may leave out the items before it.
std::string page_start(const Request& request);

// Answers with a list. `show(call, item)` is called later, so it must own what it captures.
template <class Item, class Key, class Show>
Json send_list(Job& job, std::string_view kind, std::vector<Item> items, Key key, Show show) {
  return job.answer(list_response(job.kept, {{"kind", kind}},
                                  list_batch(std::move(items), key, std::bind_front(show, Call(job)))));
}

// For items that are expensive to complete: drops those that the response will not have, except one that
// shows that a page follows. `items` are sorted by their keys. Returns how many match the filter, on all
// pages.
template <class Item, class Key>
std::size_t keep_page(const Request& request, std::vector<Item>& items, Key key) {
  std::vector<std::string> keys;
  for (const Item& item : items) keys.push_back(list_key(std::invoke(key, item)));
  const detail::Page page = detail::page_of(request, keys);
  std::vector<Item> kept;
  for (const std::size_t index : page.indexes) kept.push_back(std::move(items[index]));
  items = std::move(kept);
  return page.matches;
}

// The parameters that these functions read.
std::vector<QueryParameter> list_parameters();

}  // namespace barnabas::services
