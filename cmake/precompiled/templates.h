// Templates that many translation units need. clang instantiates them once, with the precompiled header. g++
// would instantiate them in every unit, and does not get this file.
#pragma once
#include <filesystem>
#include <future>
#include <nlohmann/json.hpp>

namespace barnabas::precompiled {

// No function of this file is called.
template <class T>
void copy_and_move(T& value) {
  T copy(value), moved(std::move(copy)), fresh;
  value = moved;
  value = std::move(fresh);
}

template <class Item>
void use_as_item(std::vector<Item>& list, std::optional<Item>& maybe, std::set<Item>& set) {
  copy_and_move(list);
  copy_and_move(maybe);
  copy_and_move(set);
  list = {*maybe};
  list.push_back(*maybe);
  list.push_back(std::move(*maybe));
  list.insert(list.end(), list.begin(), list.end());
  list.erase(list.begin(), list.end());
  list.reserve(1);
  list.resize(1);
  set.insert(*maybe);
  set.erase(*maybe);
  if (list == std::vector<Item>(1) || set.contains(*maybe)) std::ranges::sort(list);
}

inline void use_containers(std::map<std::string, std::string>& plain,
                           std::map<std::string, std::string, std::less<>>& transparent) {
  (void)&use_as_item<std::string>, (void)&use_as_item<std::string_view>, (void)&use_as_item<std::uint8_t>;
  (void)&use_as_item<std::int32_t>, (void)&use_as_item<std::int64_t>;
  (void)&copy_and_move<std::function<void()>>, (void)&copy_and_move<std::expected<void, std::string>>;
  (void)&copy_and_move<std::expected<std::string, std::string>>;
  copy_and_move(plain);
  copy_and_move(transparent);
  plain[std::string()] = transparent[std::string()];
}

// The type is json::Value of common/encoding/json.h.
inline void use_json(nlohmann::ordered_json& value, const std::string& text, std::string_view view) {
  const nlohmann::ordered_json& constant = value;
  copy_and_move(value);
  value = {{"text", text}, {"view", view}, {"flag", true}, {"int", 1}, {"long", std::int64_t{1}}};
  value[text] = constant["name"] == constant.at("name");
  value["name"].push_back(nlohmann::ordered_json::array({nlohmann::ordered_json::object()}));
  for (const auto& item : constant) value = item.get<std::string>();
  for (const auto& item : constant.items()) value = item.value().get<std::int64_t>();
  if (constant.find("name") != constant.end() || constant.contains("name")) value = nullptr;
}

}  // namespace barnabas::precompiled
