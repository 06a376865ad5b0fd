#include "common/strings/text.h"
#include "services/admin/cluster/topics.h"
#include "services/admin/routes/record_question.h"
#include "services/admin/row.h"
#include "services/admin/scan/scan.h"

namespace barnabas::services {
namespace {

// The same query, starting where the page ends.
std::string next_url(const Request& request, const RecordQuery& query, const RecordPage& page) {
  std::string url = concat(request.base_url, request.path, query.partition ? "?offset=" : "?offsets=");
  for (const PartitionOffsets& partition : page.partitions)
    url += concat(&partition == &page.partitions.front() ? "" : ",", partition.next_offset);
  // Names the partition, because a topic of one partition may have more by then.
  if (query.partition && !request.query_value("partition")) url += concat("&partition=", *query.partition);
  return url + request.query_without({"offset", "offsets", "time", "tail"});
}

Json page_json(const Request& request, const RecordQuestion& question, const RecordPage& page) {
  Json partitions = Json::array();
  bool more = false;
  for (const PartitionOffsets& partition : page.partitions) {
    more |= partition.next_offset < partition.latest_offset;
    partitions.push_back({{"partition_id", partition.partition},
                          {"earliest_offset", partition.earliest_offset},
                          {"latest_offset", partition.latest_offset},
                          {"next_offset", partition.next_offset}});
  }
  Json json{{"kind", "BarnabasRecordList"},
            {"metadata",
             {{"self", request.base_url + request.path},
              {"next", more ? Json(next_url(request, question.query, page)) : Json()}}},
            {"topic_name", question.query.topic}};
  // The offsets of a single partition are repeated at the top level; for several partitions there is no
  // meaningful sum.
  for (const char* name : {"partition_id", "earliest_offset", "latest_offset", "next_offset"})
    json[name] = partitions.size() == 1 ? partitions[0][name] : Json();
  json["partitions"] = std::move(partitions);
  json["data"] = records_json(question, page.records);
  return json;
}

Json read_records(Job& job) {
  RecordQuestion question = read_record_question(job.request);
  if (!question.error.empty()) return job.bad_request(question.error);
  // An offset refers to one partition, which need not be named if it is the only one.
  if (!question.query.partition && job.request.query_value("offset")) {
    const std::size_t count =
        job.call(cluster::topic, question.query.topic, cluster::Reassignments::kOmitted).partitions.size();
    if (count > 1)
      job.bad_request(concat("The topic has ", count, " partitions: 'offset' also needs 'partition'."));
    if (job.failed()) return {};
    question.query.partition = 0;
  }
  return page_json(job.request, question, job.take(read_decoded(job, question.query)));
}

Json search_records(Job& job) {
  const Request& request = job.request;
  const RecordQuestion question = read_record_question(request);
  if (!question.error.empty()) return job.bad_request(question.error);
  const scan::ScanPage page = job.take(scan::scan_page(job, question, scan::ScanUse::kSearch));
  const std::string self = request.base_url + request.path;
  Json next;
  if (page.cursor) next = concat(self, "?cursor=", *page.cursor, request.query_without({"cursor"}));
  return {{"kind", "BarnabasRecordSearch"},
          {"metadata", {{"self", self}, {"next", std::move(next)}}},
          {"topic_name", question.query.topic},
          {"cursor", text_or_null(page.cursor)},
          {"searched_offsets", page.searched_offsets},
          {"total_offsets", page.total_offsets},
          {"decoding_error", text_or_null(page.decoding_error)},
          {"data", records_json(question, page.records)}};
}

Json count_records(Job& job) {
  RecordQuestion question = read_record_question(job.request);
  if (!question.error.empty()) return job.bad_request(question.error);
  question.search.only_counts = true;
  if (!question.search.matches) question.query.key_decoding = question.query.value_decoding = Decoding::kNone;
  const scan::ScanPage page = job.take(scan::scan_page(job, question, scan::ScanUse::kTransfer));
  return {{"kind", "BarnabasRecordCount"},
          {"topic_name", question.query.topic},
          {"records_count", page.matches_count},
          {"cursor", text_or_null(page.cursor)},
          {"searched_offsets", page.searched_offsets},
          {"total_offsets", page.total_offsets},
          {"decoding_error", text_or_null(page.decoding_error)}};
}

}  // namespace

Rows record_rows() {
  return {
      Row("GET", "/barnabas/v1/topics/{topic_name}/records", "readRecords",
          "Records of one partition, or of all merged by time. Starts at the first record, at an offset, at "
          "a time, or with the newest records.",
          kReadTopic, read_records, "RecordDataList", "",
          {{"partition", "integer", "The partition; all by default, merged by time."},
           {"offset", "integer", "Start at this offset. Needs 'partition' if the topic has several."},
           {"offsets", "string",
            "Start at these offsets of partitions 0, 1, ..., separated by commas; used by the 'next' "
            "link."},
           {"time", "string",
            "Start each partition at the first record that is not older; ISO 8601 or milliseconds."},
           {"tail", "integer",
            "Start this many records before the end; at most 10000 for several partitions."},
           {"end_offsets", "string",
            "End before these offsets, one for each partition read. With 'tail', pages backwards."},
           {"limit", "integer", "The maximum number of records: 100 by default, at most 10000."},
           kWithAborted,
           kDecodeForFilters,
           kKeyFormat,
           kValueFormat,
           kFieldList},
          {.timeout = kRecordsTimeout}),
      Row("GET", "/barnabas/v1/topics/{topic_name}/records/search", "searchRecords",
          "Searches a part of a topic for records with a text or with certain fields. The 'next' link "
          "continues.",
          kReadTopic, search_records, "RecordSearchData", "",
          scan::scan_parameters(
              {{"order", "string",
                "partition (the default): one after the other; newest or oldest: merged by time."},
               {"limit", "integer", "Answer after so many matches: 100 by default, at most 10000."},
               kWithAborted,
               kFieldList}),
          {.timeout = kRecordsTimeout}),
      Row("GET", "/barnabas/v1/topics/{topic_name}/records/count", "countRecords",
          "Counts the records of a search in a part of the topic. The cursor continues.", kReadTopic,
          count_records, "RecordCountData", "", scan::scan_parameters({kWithAborted}),
          {.timeout = kRecordsTimeout}),
  };
}

}  // namespace barnabas::services
