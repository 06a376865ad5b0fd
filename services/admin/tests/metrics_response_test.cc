#include "services/metrics_response.h"

#include <gtest/gtest.h>

#include "common/monitoring/metrics.h"
#include "common/strings/text.h"
#include "records/compression.h"

namespace barnabas::services {
namespace {

std::string scraped_body(PackedText text, const std::string& codings) {
  const http::Response response =
      metrics_response({.method = "GET", .path = "/", .accept_encoding = codings}, std::move(text));
  std::string body = response.body;
  for (bool has_more = response.more != nullptr; has_more;)
    response.more([&](const http::BodyPart& part) {
      EXPECT_LT(part.bytes.size(), 400'000u);
      body += part.bytes;
      has_more = part.then == http::BodyPart::Then::kMore;
    });
  EXPECT_LT(response.body.size(), 400'000u);
  return body;
}

TEST(MetricsResponses, HaveTheSameSamplesWithAndWithoutGzip) {
  static constexpr MetricAlias kCopies[] = {{"a", "c"}};
  for (const int count : {0, 1, 20'000}) {
    ManualClock clock;
    MetricsRegistry registry(clock);
    registry.set_aliases(kCopies);
    const auto registration = registry.collect([count](MetricsWriter& writer) {
      for (int at = 0; at < count; ++at)
        for (const char* name : {"b", "a"}) writer.gauge(name, "Help.", {{"partition", concat(at)}}, at);
    });
    std::string expected;
    for (const char* name : {"a", "b", "c"}) {
      if (count > 0) expected += concat("# HELP ", name, " Help.\n# TYPE ", name, " gauge\n");
      for (int at = 0; at < count; ++at) expected += concat(name, "{partition=\"", at, "\"} ", at, "\n");
    }
    const PackedText text = registry.scrape(MetricsLevel::kPartitions);
    for (const char* codings : {"", "br", "gzip; q=0.0"})
      EXPECT_TRUE(scraped_body(text, codings) == expected) << count << codings;
    for (const char* codings : {"gzip", "br, GZIP;q=0.5"}) {
      const std::string body = scraped_body(text, codings);
      const auto plain = records::decompress(records::Codec::kGzip, as_bytes(body), 1 << 24);
      EXPECT_TRUE(plain && as_text(*plain) == expected) << count << codings;
    }
  }
}

TEST(MetricsResponses, CanLeaveOutPartitions) {
  MetricsWriter writer(-1, MetricsLevel::kTopics);
  writer.counter("a", "Help.", {{"topic", "t"}, {"partition", "0"}}, 1);
  writer.gauge("b", "Help.", {{"topic", "partition"}}, 2);
  EXPECT_EQ(writer.text(), "# HELP b Help.\n# TYPE b gauge\nb{topic=\"partition\"} 2\n");
}

}  // namespace
}  // namespace barnabas::services
