#include "broker/telemetry/otlp.h"

#include <algorithm>
#include <bit>
#include <cstdint>

namespace barnabas::broker {
namespace {

enum WireType : std::uint8_t { kVarint = 0, kFixed64 = 1, kDelimited = 2, kFixed32 = 5 };

// The start of a field, as it is encoded.
constexpr std::uint64_t field_tag(std::uint64_t number, WireType type = kDelimited) {
  return number << 3 | type;
}

// From opentelemetry/proto/metrics/v1/metrics.proto and common/v1/common.proto.
constexpr auto kResourceMetrics = field_tag(1);                                   // of MetricsData
constexpr auto kResource = field_tag(1), kScopeMetrics = field_tag(2);            // of ResourceMetrics
constexpr auto kResourceAttribute = field_tag(1);                                 // of Resource
constexpr auto kMetric = field_tag(2);                                            // of ScopeMetrics
constexpr auto kName = field_tag(1), kGauge = field_tag(5), kSum = field_tag(7);  // of Metric
constexpr auto kPoint = field_tag(1);                                             // of Gauge and Sum
constexpr auto kTemporality = field_tag(2, kVarint), kMonotonic = field_tag(3, kVarint);  // of Sum
constexpr auto kPointAttribute = field_tag(7);                                       // of NumberDataPoint
constexpr auto kAsDouble = field_tag(4, kFixed64), kAsInt = field_tag(6, kFixed64);  // likewise
constexpr auto kPairKey = field_tag(1), kValue = field_tag(2);                       // of KeyValue
constexpr auto kStringValue = field_tag(1), kIntegerValue = field_tag(3, kVarint);   // of AnyValue
constexpr std::uint64_t kDelta = 1;                                                  // AggregationTemporality

struct ProtoField {
  std::uint64_t tag = 0;
  std::uint64_t number = 0;  // the value, unless it is delimited
  ByteView bytes;
};

// Fields may come in any order, so a message is read once for each field that is needed.
class OtlpDecoder {
 public:
  explicit OtlpDecoder(FunctionRef<void(const OtlpPoint&)> take) : take_(take) {}

  bool decode(ByteView data) {
    each(data, kResourceMetrics, [this](const ProtoField& all) {
      point_.attributes.clear();
      add_attributes(last(all.bytes, kResource).bytes, kResourceAttribute);
      each(all.bytes, kScopeMetrics, [this](const ProtoField& scope) {
        each(scope.bytes, kMetric, [this](const ProtoField& metric) { read_metric(metric.bytes); });
      });
    });
    return !failed_;
  }

 private:
  ByteView cut(ByteView& rest, std::uint64_t size) {
    failed_ |= size > rest.size();
    const ByteView front = rest.first(std::min<std::uint64_t>(size, rest.size()));
    rest = rest.subspan(front.size());
    return front;
  }

  std::uint64_t varint(ByteView& rest) {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
      const std::uint64_t byte = cut(rest, 1).front();
      value |= (byte & 0x7F) << shift;
      if (byte < 0x80) return value;
    }
    failed_ = true;
    return 0;
  }

  ProtoField next(ByteView& rest) {
    ProtoField field;
    field.tag = varint(rest);
    const std::uint64_t type = field.tag & 7;
    if (type == kVarint) {
      field.number = varint(rest);
    } else if (type == kDelimited) {
      field.bytes = cut(rest, varint(rest));
    } else if (type == kFixed64 || type == kFixed32) {
      const ByteView bytes = cut(rest, type == kFixed64 ? 8 : 4);
      for (std::size_t i = 0; i < bytes.size(); ++i) field.number |= std::uint64_t{bytes[i]} << (8 * i);
    } else {
      failed_ = true;
    }
    return field;
  }

  void each(ByteView message, std::uint64_t tag, FunctionRef<void(const ProtoField&)> visit) {
    while (!message.empty() && !failed_)
      if (const ProtoField field = next(message); field.tag == tag && !failed_) visit(field);
  }

  // Has tag 0 if the field is missing.
  ProtoField last(ByteView message, std::uint64_t tag) {
    ProtoField found;
    each(message, tag, [&found](const ProtoField& field) { found = field; });
    return found;
  }

  void add_attributes(ByteView message, std::uint64_t tag) {
    each(message, tag, [this](const ProtoField& pair) {
      const ByteView value = last(pair.bytes, kValue).bytes;
      const ProtoField text = last(value, kStringValue), number = last(value, kIntegerValue);
      if ((text.tag == 0 && number.tag == 0) || point_.attributes.size() > OtlpPoint::kMaxAttributes) return;
      point_.attributes.push_back(
          {as_text(last(pair.bytes, kPairKey).bytes), as_text(text.bytes), std::nullopt});
      if (number.tag != 0) point_.attributes.back().number = static_cast<std::int64_t>(number.number);
    });
  }

  void read_metric(ByteView metric) {
    point_.name = as_text(last(metric, kName).bytes);
    const ProtoField sum = last(metric, kSum);
    point_.is_delta = last(sum.bytes, kTemporality).number == kDelta;
    point_.is_monotonic = last(sum.bytes, kMonotonic).number != 0;
    each(sum.tag != 0 ? sum.bytes : last(metric, kGauge).bytes, kPoint,
         [this](const ProtoField& point) { read_point(point.bytes); });
  }

  void read_point(ByteView point) {
    const ProtoField real = last(point, kAsDouble), whole = last(point, kAsInt);
    if (real.tag == 0 && whole.tag == 0) return;
    point_.value = real.tag != 0 ? std::bit_cast<double>(real.number)
                                 : static_cast<double>(static_cast<std::int64_t>(whole.number));
    const std::size_t of_resource = point_.attributes.size();
    add_attributes(point, kPointAttribute);
    if (!failed_) take_(point_);
    point_.attributes.resize(of_resource);
  }

  FunctionRef<void(const OtlpPoint&)> take_;
  OtlpPoint point_;
  bool failed_ = false;
};

}  // namespace

bool decode_otlp(ByteView metrics_data, FunctionRef<void(const OtlpPoint&)> take) {
  return OtlpDecoder(take).decode(metrics_data);
}

}  // namespace barnabas::broker
