// Conversion of assignments between maps and the lists in records. `Id` identifies a topic (Uuid) or, in
// streams groups, a subtopology (std::string). `id` is the field of a list's entry that contains it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace barnabas::groups {

// `Numbers` is a set or a vector of partitions or tasks.
template <class Entry, class Id, class Numbers>
std::vector<Entry> listed(const std::map<Id, Numbers>& assignment, Id Entry::* id) {
  std::vector<Entry> out;
  out.reserve(assignment.size());
  for (const auto& [key, numbers] : assignment) {
    Entry& added = out.emplace_back();
    added.*id = key;
    added.partitions.assign(numbers.begin(), numbers.end());
  }
  return out;
}

// The same for partitions or tasks with the group epoch at which the member got each.
template <class Entry, class Id>
std::vector<Entry> listed_with_epochs(const std::map<Id, std::map<std::int32_t, std::int32_t>>& assignment,
                                      Id Entry::* id) {
  std::vector<Entry> out;
  out.reserve(assignment.size());
  for (const auto& [key, epochs] : assignment) {
    Entry& added = out.emplace_back();
    added.*id = key;
    for (const auto& [number, epoch] : epochs) {
      added.partitions.push_back(number);
      added.assignment_epochs->push_back(epoch);
    }
  }
  return out;
}

// The following functions take assignments in any form: with sets or vectors of numbers, or with their
// epochs.

template <class Assignment, class Id>
bool contains(const Assignment& assignment, const Id& id, std::int32_t number) {
  const auto found = assignment.find(id);
  return found != assignment.end() && found->second.contains(number);
}

// Whether a partition or task of `some` is in `others`.
template <class Some, class Others>
bool intersect(const Some& some, const Others& others) {
  return std::any_of(some.begin(), some.end(), [&](const auto& entry) {
    const auto found = others.find(entry.first);
    return found != others.end() &&
           std::any_of(entry.second.begin(), entry.second.end(),
                       [&](std::int32_t number) { return found->second.contains(number); });
  });
}

// Whether each partition or task of `some` is assigned, or has still to be revoked.
template <class Some, class Others>
bool is_within(const Some& some, const Others& assigned, const Others& to_revoke) {
  return std::all_of(some.begin(), some.end(), [&](const auto& entry) {
    const auto has = [&entry](const Others& others, std::int32_t number) {
      const auto found = others.find(entry.first);
      return found != others.end() && found->second.contains(number);
    };
    return std::all_of(entry.second.begin(), entry.second.end(),
                       [&](std::int32_t number) { return has(assigned, number) || has(to_revoke, number); });
  });
}

// Sorts the numbers and removes duplicates.
inline std::vector<std::int32_t> ascending(std::vector<std::int32_t> numbers) {
  std::sort(numbers.begin(), numbers.end());
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  return numbers;
}

// Omits topics without partitions.
template <class Entry, class Id>
std::map<Id, std::vector<std::int32_t>> partitions_in(const std::vector<Entry>& list, Id Entry::* id) {
  std::map<Id, std::vector<std::int32_t>> out;
  for (const Entry& entry : list) {
    auto partitions = ascending(entry.partitions);
    if (!partitions.empty()) out[entry.*id] = std::move(partitions);
  }
  return out;
}

// Adds the partitions or tasks of one entry to `epochs`. Kafka before 4.3 wrote no epochs for them. Then
// `member_epoch` applies.
template <class Entry>
void add_epochs(const Entry& entry, std::int32_t member_epoch, std::map<std::int32_t, std::int32_t>& epochs) {
  const auto& written = entry.assignment_epochs;
  const bool known = written && written->size() == entry.partitions.size();
  for (std::size_t i = 0; i < entry.partitions.size(); ++i) {
    epochs[entry.partitions[i]] = known ? (*written)[i] : member_epoch;
  }
}

// nullopt if the assignment does not contain the partition or task.
template <class Epochs, class Id>
std::optional<std::int32_t> find_epoch(const Epochs& assignment, const Id& id, std::int32_t number) {
  const auto found = assignment.find(id);
  if (found == assignment.end()) return std::nullopt;
  const auto epoch = found->second.find(number);
  if (epoch == found->second.end()) return std::nullopt;
  return epoch->second;
}

}  // namespace barnabas::groups
