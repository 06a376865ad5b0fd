#include "proxy/compare/identifiers.h"

#include <algorithm>
#include <array>
#include <optional>

#include "common/contains.h"
#include "common/strings/text.h"
#include "proxy/compare/record_batches.h"

namespace barnabas::proxy::compare {
namespace {

constexpr std::size_t kMaxKnownIds = 100'000;

constexpr std::string_view kGroupLeader = "leader";
constexpr std::array<std::pair<std::string_view, IdKind>, 6> kIdFields{{
    {"topic_id", IdKind::kTopic},
    {"member_id", IdKind::kMember},
    {kGroupLeader, IdKind::kMember},
    {"session_id", IdKind::kFetchSession},
    {"client_instance_id", IdKind::kClientInstance},
    {"subscription_id", IdKind::kSubscription},
}};
constexpr std::array<std::string_view, 3> kMemberEpochs{"generation_id", "generation_id_or_member_epoch",
                                                        "member_epoch"};
constexpr std::array<std::string_view, 3> kTopicNames{"name", "topic", "topic_name"};
// Epochs of leaders count elections, which each cluster has at its own times. -1 asks for no check.
constexpr std::array<std::string_view, 2> kLeaderEpochs{"current_leader_epoch", "last_fetched_epoch"};

std::optional<IdKind> kind_of(const Field& field) {
  if (field.entity() == protocol::Entity::kProducerId) return IdKind::kProducer;
  if (field.entity() != protocol::Entity::kNone) return std::nullopt;
  const auto* row = std::ranges::find(kIdFields, field.name(), [](const auto& each) { return each.first; });
  return row == kIdFields.end() ? std::nullopt : std::optional(row->second);
}

// The kind of a field with names that both clusters share.
std::optional<IdKind> name_kind_of(const Field& field) {
  switch (field.entity()) {
    case protocol::Entity::kTopic:
      return IdKind::kTopicName;
    case protocol::Entity::kGroup:
      return IdKind::kGroup;
    case protocol::Entity::kTransactionalId:
      return IdKind::kTransactionalId;
    default:
      return std::nullopt;
  }
}

bool is_set(IdKind kind, const Value& id) {
  if (const auto* number = std::get_if<std::int64_t>(&id))
    return kind == IdKind::kProducer ? *number >= 0 : *number != 0;
  if (const auto* text = std::get_if<std::string>(&id)) return !text->empty();
  const auto* uuid = std::get_if<Uuid>(&id);
  return uuid != nullptr && !uuid->is_zero();
}

// "producer_epoch" for "producer_id", also with a prefix.
Field epoch_of(const Field& fields, const Field& id, IdKind kind) {
  if (kind == IdKind::kProducer && id.name().ends_with("_id"))
    return fields[concat(id.name().substr(0, id.name().size() - 2), "epoch")];
  if (kind != IdKind::kMember || id.name() != "member_id") return {};
  for (const std::string_view name : kMemberEpochs) {
    if (const Field epoch = fields[name]) return epoch;
  }
  return {};
}

std::int64_t number_in(const Field& field) {
  return field.is(Shape::Kind::kNumber) ? field.number() : -1;
}

void for_each_struct(const Field& field, FunctionRef<void(const Field&)> visit) {
  if (field.member_count() > 0) visit(field);
  field.for_each([&](const Field& inner) { for_each_struct(inner, visit); });
}

}  // namespace

std::vector<FoundId> ids_of(const Field& fields) {
  std::vector<FoundId> found;
  fields.for_each([&](const Field& field) {
    const auto kind = has_value(field) ? kind_of(field) : std::nullopt;
    if (kind && is_set(*kind, value_of(field)))
      found.push_back({*kind, field, epoch_of(fields, field, *kind)});
  });
  return found;
}

const Identifiers::Known* Identifiers::find(IdKind kind, const Value& first) const {
  const auto found = known_.find({kind, first});
  return found == known_.end() ? nullptr : &found->second;
}

void Identifiers::learn(const Field& first, const Field& second) {
  for (const FoundId& one : ids_of(first)) {
    const Field other = second[one.id.name()];
    if (one.id.name() == kGroupLeader || !is_set(one.kind, value_of(other))) continue;
    const Subject key{one.kind, value_of(one.id)};
    const auto [known, is_new] = known_.try_emplace(key);
    known->second.counterpart = value_of(other);
    if (const std::int64_t epoch = number_in(one.epoch); epoch >= 0) {
      known->second.first_epoch = epoch;
      known->second.second_epoch = number_in(second[one.epoch.name()]);
    }
    if (one.kind == IdKind::kTopic) {
      for (const std::string_view name : kTopicNames) {
        if (const std::string_view topic = first[name].view(); !topic.empty()) known->second.topic = topic;
      }
    }
    if (!is_new) continue;
    by_age_.push_back(key);
    if (by_age_.size() > kMaxKnownIds) {
      known_.erase(by_age_.front());
      by_age_.pop_front();
    }
  }
}

// Clients count some epochs up themselves, so those after the last known one keep their distance from it.
std::int64_t Identifiers::translated_epoch(IdKind kind, const Known& known, std::int64_t epoch) const {
  const std::int64_t least = kind == IdKind::kMember ? 1 : 0;  // lower ones mean joining and leaving
  if (epoch < least || known.first_epoch < least || known.second_epoch < least) return epoch;
  return std::max(known.second_epoch + epoch - known.first_epoch, least);
}

bool Identifiers::translate(const Field& request) const {
  bool complete = true;
  for_each_struct(request, [&](const Field& fields) {
    for (const FoundId& one : ids_of(fields)) {
      const Known* known = find(one.kind, value_of(one.id));
      if (known == nullptr) {
        complete = complete && one.kind != IdKind::kTopic;
        continue;
      }
      one.epoch.set(translated_epoch(one.kind, *known, number_in(one.epoch)));
      set_value(one.id, known->counterpart);
    }
    fields.for_each([&](const Field& field) {
      if (contains(kLeaderEpochs, field.name())) field.set(std::int64_t{-1});
      if (field.records() != nullptr) replace_producers_in(field);
    });
  });
  return complete;
}

void Identifiers::replace_producers_in(const Field& records) const {
  Payload& payload = *records.records();
  Buffer changed = replace_producers(payload.contiguous(), [this](Producer first) -> Producer {
    const Known* known = find(IdKind::kProducer, first.id);
    if (known == nullptr) return first;
    return {std::get<std::int64_t>(known->counterpart),
            static_cast<std::int16_t>(translated_epoch(IdKind::kProducer, *known, first.epoch))};
  });
  if (!changed.empty()) payload = Payload::own(std::move(changed));
}

Value Identifiers::translated(IdKind kind, const Value& first) const {
  const Known* known = find(kind, first);
  return known == nullptr ? first : known->counterpart;
}

std::string Identifiers::topic_name(const Value& first) const {
  const Known* known = find(IdKind::kTopic, first);
  return known == nullptr ? "" : known->topic;
}

std::vector<Subject> Identifiers::subjects_of(const Field& request) const {
  std::vector<Subject> subjects;
  for_each_struct(request, [&](const Field& fields) {
    for (const FoundId& one : ids_of(fields)) {
      subjects.emplace_back(one.kind, value_of(one.id));
      if (std::string topic = one.kind == IdKind::kTopic ? topic_name(value_of(one.id)) : ""; !topic.empty())
        subjects.emplace_back(IdKind::kTopicName, std::move(topic));
    }
    fields.for_each([&](const Field& field) {
      if (field.records() != nullptr) {
        replace_producers(field.records()->contiguous(), [&](Producer producer) {
          subjects.emplace_back(IdKind::kProducer, producer.id);
          return producer;
        });
      } else if (const auto kind = name_kind_of(field)) {
        if (has_value(field)) subjects.emplace_back(*kind, value_of(field));
        field.for_each([&](const Field& item) { subjects.emplace_back(*kind, value_of(item)); });
      }
    });
  });
  std::erase_if(subjects, [](const Subject& each) { return each.second == Value(std::string()); });
  return subjects;
}

std::vector<Subject> Identifiers::news_in(const Field& response) const {
  std::vector<Subject> news;
  for_each_struct(response, [&](const Field& fields) {
    for (const FoundId& one : ids_of(fields)) {
      const Known* known = find(one.kind, value_of(one.id));
      if (known == nullptr || (one.epoch && known->first_epoch != number_in(one.epoch)))
        news.emplace_back(one.kind, value_of(one.id));
    }
  });
  return news;
}

}  // namespace barnabas::proxy::compare
