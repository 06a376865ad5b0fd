// Identifiers that each cluster makes up, such as topic ids, producer ids and member ids: which one of the
// second cluster stands for which one of the first.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "proxy/compare/value.h"

namespace barnabas::proxy::compare {

enum class IdKind : std::uint8_t {
  kTopic,
  kProducer,
  kMember,
  kFetchSession,
  kClientInstance,
  kSubscription,
  // Names, which both clusters share.
  kTopicName,
  kGroup,
  kTransactionalId,
  kTopicLog  // what producers append to, by the topic's name
};
using Subject = std::pair<IdKind, Value>;

// An identifier in a message, with the epoch or generation that counts for it.
struct FoundId {
  IdKind kind{};
  Field id;
  Field epoch;  // does not exist if there is none
};

// The identifiers among the fields of a struct, without those of inner structs. Leaves out unset ones, such
// as -1.
std::vector<FoundId> ids_of(const Field& fields);

// Single-threaded. Remembers a limited number of identifiers.
class Identifiers {
 public:
  // `first` and `second` are the same struct in the responses of both clusters. A group's leader is not
  // learned: each cluster chooses its own.
  void learn(const Field& first, const Field& second);

  // Replaces all identifiers in a request. False if it has the id of a topic whose counterpart is unknown, as
  // after a client has kept its metadata from before the comparison: the second cluster cannot serve it.
  bool translate(const Field& request) const;
  // The counterpart of a value from the first cluster, or the value itself if it has none.
  Value translated(IdKind kind, const Value& first) const;
  // The name of a topic by its id in the first cluster; empty if it is unknown.
  std::string topic_name(const Value& first) const;

  // What a request is about: the names and identifiers in it.
  std::vector<Subject> subjects_of(const Field& request) const;
  // The identifiers in a response of the first cluster whose counterparts are unknown, or have another epoch.
  std::vector<Subject> news_in(const Field& response) const;

 private:
  struct Known {
    Value counterpart;
    std::int64_t first_epoch = -1;
    std::int64_t second_epoch = -1;
    std::string topic;  // the topic's name, with its id
  };
  const Known* find(IdKind kind, const Value& first) const;
  std::int64_t translated_epoch(IdKind kind, const Known& known, std::int64_t epoch) const;
  void replace_producers_in(const Field& records) const;

  std::map<Subject, Known> known_;
  std::deque<Subject> by_age_;
};

}  // namespace barnabas::proxy::compare
