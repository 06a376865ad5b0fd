#include "tools/rpk/record_filter.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "common/clock.h"
#include "services/admin/cluster/paging/committed_records.h"
#include "services/admin/cluster/record_schemas.h"
#include "services/admin/routes/record_question.h"
#include "tools/framework/print.h"
#include "tools/rpk/routes.h"

namespace barnabas::tools::rpk {

struct RecordFilter::Search {
  // A decoder has the limits of one request, and remembers an outage of the registry.
  static constexpr int kRecordsPerDecoder = 1000;
  static constexpr std::chrono::seconds kRegistryPause{60};

  Search(const Call& call, Query selection)
      : request{.method = "GET",
                .path = {},
                .parameters = {{"topic_name", ""}},
                .query = std::move(selection)},
        question(services::read_record_question(request)),
        cluster(routes_of(call,
                          question.search.matches && !call.has("raw") ? registry_if_found(call) : nullptr)) {}

  void decode(std::string_view topic, services::Record& record) {
    const auto now = std::chrono::steady_clock::now();
    if (!decoder ||
        (decoder->lacks_registry() ? now - renewed > kRegistryPause : decoded >= kRecordsPerDecoder)) {
      decoder.emplace(cluster.service(), rights, question.query);
      renewed = now;
      decoded = 0;
    }
    question.query.topic = topic;
    ++decoded;
    if (!decoder->decode(record)) decoder.reset();
  }

  const http::Request request;
  const services::Rights rights{nullptr, request};
  services::RecordQuestion question;
  ForeignCluster cluster;
  std::optional<services::cluster::RecordDecoder> decoder;
  std::chrono::steady_clock::time_point renewed;
  int decoded = 0;
};

RecordFilter::RecordFilter(const Call& call) {
  if (Query selection = selection_of(call, SystemClock().wall_ms(), !call.has("raw")); !selection.empty())
    search_ = std::make_unique<Search>(call, std::move(selection));
  if (search_ && !search_->question.error.empty()) refuse(search_->question.error);
}

RecordFilter::~RecordFilter() = default;

bool RecordFilter::matches(const client::ReceivedRecord& received) {
  if (!search_) return true;
  const services::RecordSearch& search = search_->question.search;
  if (!search.has_in_span({.offset = received.offset, .timestamp_ms = received.timestamp})) return false;
  if (!search.matches) return true;
  services::Record record =
      services::cluster::copy_of({received.offset, received.timestamp, false, *received.record});
  record.partition = received.partition;
  search_->decode(received.topic, record);
  const bool is_match = search.matches(record);
  if (const std::string& error = *search_->question.filter_error;
      !error.empty() && !std::exchange(has_failed_, true))
    print_error_line("The filter cannot decode a record of ", received.topic, ", so matches may be missing. ",
                     error);
  return is_match;
}

std::optional<std::int64_t> RecordFilter::since_ms() const {
  return search_ ? search_->question.search.time_ms : std::nullopt;
}

}  // namespace barnabas::tools::rpk
