#include "broker/options/tables.h"

#include "common/settings/option_rows.h"

namespace barnabas::broker {

namespace {

using enum OptionScope;
using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

constexpr Option kTelemetryOptions[] = {
    {"barnabas.telemetry.max.series", kInt, "10000", at_least(0), kReadOnly, kActs,
     "Maximum number of series that /metrics shows of all the metrics that clients push to this broker."},
    option_for(kClientMetrics, "interval.ms", kInt, "300000", any_value(), kActs,
               "Time between two pushes of metrics by a client."),
    {"kafka.metrics.polling.interval.secs", kInt, "10", at_least(1), kReadOnly, kAccepted,
     "Polling interval of kafka.metrics.reporters."},
    {"kafka.metrics.reporters", kList, "", list_of(""), kReadOnly, kAccepted,
     "Java classes that report metrics; Barnabas loads no Java classes."},
    option_for(kClientMetrics, "match", kList, "", list_of(""), kActs,
               "Clients to which the subscription applies, as key=regular expression."),
    {"metric.reporters", kList, "org.apache.kafka.common.metrics.JmxReporter", list_of(""), kClusterWide,
     kAccepted, "Java classes that report metrics; Barnabas loads no Java classes."},
    option_for(kClientMetrics, "metrics", kList, "", list_of(""), kActs,
               "Prefixes of the metrics that clients push; * for all of them."),
    {"metrics.num.samples", kInt, "2", at_least(1), kReadOnly, kAccepted,
     "Number of samples kept for each metric."},
    {"metrics.recording.level", kString, "INFO", any_value(), kReadOnly, kAccepted,
     "Level of detail of metrics: INFO, DEBUG or TRACE."},
    {"metrics.sample.window.ms", kLong, "30000", at_least(1), kReadOnly, kAccepted,
     "Length of one sample of a metric."},
    {"telemetry.max.bytes", kInt, "1048576", at_least(1), kReadOnly, kActs,
     "Maximum size of a client's telemetry push, after decompression."},
};

}  // namespace

OptionTable telemetry_options() {
  return kTelemetryOptions;
}

}  // namespace barnabas::broker
