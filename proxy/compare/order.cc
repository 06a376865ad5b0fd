#include "proxy/compare/order.h"

#include "dispatch/facts.h"

namespace barnabas::proxy::compare {
namespace {

using protocol::ApiKey;

bool changes_something(const protocol::ApiInfo& api, const std::vector<Subject>& subjects) {
  if (api.key == ApiKey::kMetadata) return !subjects.empty();  // may create the topics that it names
  return !dispatch::facts_of(api.key).has_any(dispatch::kReads);
}

}  // namespace

void Order::arrive(ExchangeNumber exchange, const protocol::ApiInfo& api,
                   const std::vector<Subject>& subjects) {
  if (api.key != ApiKey::kProduce) return;
  std::vector<Subject> logs;
  for (const auto& [kind, name] : subjects) {
    if (kind == IdKind::kTopicName) logs.emplace_back(IdKind::kTopicLog, name);
  }
  add(exchange, logs);
}

void Order::begin(ExchangeNumber exchange, const protocol::ApiInfo& api, std::vector<Subject> subjects,
                  std::vector<Subject> news) {
  if (!changes_something(api, subjects)) {
    if (news.empty()) return;
    subjects.clear();
  } else if (subjects.empty()) {
    about_all_.insert(exchange);
  }
  subjects.insert(subjects.end(), news.begin(), news.end());
  add(exchange, subjects);
}

void Order::add(ExchangeNumber exchange, const std::vector<Subject>& subjects) {
  for (const Subject& subject : subjects) by_subject_[subject].insert(exchange);
  std::vector<Subject>& all = open_[exchange];
  all.insert(all.end(), subjects.begin(), subjects.end());
}

void Order::end(ExchangeNumber exchange) {
  const auto ended = open_.extract(exchange);
  if (ended.empty()) return;
  about_all_.erase(exchange);
  for (const Subject& subject : ended.mapped()) {
    const auto of_subject = by_subject_.find(subject);
    if (of_subject == by_subject_.end()) continue;
    of_subject->second.erase(exchange);
    if (of_subject->second.empty()) by_subject_.erase(of_subject);
  }
}

std::set<ExchangeNumber> Order::needed_by(const protocol::ApiInfo& api,
                                          const std::vector<Subject>& subjects) const {
  std::set<ExchangeNumber> needed = about_all_;
  const auto add_those_about = [&](const Subject& subject) {
    const auto of_subject = by_subject_.find(subject);
    if (of_subject != by_subject_.end()) needed.insert(of_subject->second.begin(), of_subject->second.end());
  };
  if (subjects.empty()) {
    for (const auto& [exchange, its_subjects] : open_) needed.insert(exchange);
  }
  for (const Subject& subject : subjects) {
    add_those_about(subject);
    if (api.key == ApiKey::kFetch && subject.first == IdKind::kTopicName)
      add_those_about({IdKind::kTopicLog, subject.second});
  }
  return needed;
}

}  // namespace barnabas::proxy::compare
