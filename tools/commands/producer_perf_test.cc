// kafka-producer-perf-test
#include <algorithm>
#include <filesystem>

#include "common/random.h"
#include "common/uuid.h"
#include "tools/clients/measurements.h"
#include "tools/clients/producer.h"
#include "tools/clients/producer_settings.h"
#include "tools/commands/commands.h"
#include "tools/framework/pace.h"
#include "tools/framework/print.h"
#include "tools/framework/subcommands.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {
namespace {

using std::chrono::steady_clock;

constexpr double kBytesPerMegabyte = 1024.0 * 1024.0;
constexpr std::chrono::seconds kReportPeriod{5};
constexpr std::int64_t kMaxSamples = 500'000;

const CommandSyntax& perf_producer_syntax() {
  static const CommandSyntax kSyntax{
      "kafka-producer-perf-test",
      "Measures how fast records can be written, also in transactions.",
      {{"--bootstrap-server", 0, "HOST:PORT,...", "The brokers to connect to."},
       {"--topic", 0, "TOPIC", "The topic.", true},
       {"--num-records", 0, "NUMBER", "How many records to write.", true},
       {"--payload-delimiter", 0, "TEXT", "Between the values in the file. Default: \\n."},
       {"--throughput", 0, "NUMBER", "Records per second; -1 for as many as possible.", true},
       {"--producer-props", 0, "KEY=VALUE ...", "The same as --command-property."},
       {"--command-property", 0, "KEY=VALUE ...", "Settings of the producer, such as acks and batch.size."},
       {"--producer.config", 0, "FILE", "The same as --command-config."},
       {"--command-config", 0, "FILE", "A file with settings of the producer."},
       {"--print-metrics", 0, {}, "Print the metrics of the producer at the end."},
       {"--transactional-id", 0, "ID", "Write in transactions with this id."},
       {"--transaction-duration-ms", 0, "MS", "Commit a transaction after this time. Default: 3000."},
       {"--warmup-records", 0, "NUMBER", "Measure also without the first records."},
       {"--reporting-interval", 0, "MS", "Between two lines with results. Default: 5000."},
       {"--record-key-range", 0, "NUMBER", "The keys are numbers below this one."},
       {"--key-distribution", 0, "KIND", "none, which is the default; range for keys in turn; or random."},
       {"--random-seed", 0, "NUMBER", "Decides the random keys and values. Default: 0."},
       {"--record-size", 0, "BYTES", "Random values of this size.", false, 1},
       {"--payload-file", 0, "FILE", "A file with values, of which each record gets a random one.", false, 1},
       {"--payload-monotonic", 0, {}, "The values are numbers from 0 on.", false, 1}}};
  return kSyntax;
}

// Two options take several words. Repeats the option before each of them.
std::vector<std::string> one_value_each(Arguments arguments) {
  std::vector<std::string> words;
  std::string_view properties;  // the option that the words belong to
  for (const std::string& word : arguments) {
    if (word == "--producer-props" || word == "--command-property") {
      properties = word;
      continue;
    }
    if (word.starts_with("--")) properties = {};
    if (!properties.empty()) words.emplace_back(properties);
    words.push_back(word);
  }
  return words;
}

// The keys and values of the records.
class Payloads {
 public:
  explicit Payloads(const CommandLine& line)
      : random_(seeded_random(
            static_cast<std::uint64_t>(line.number<std::int64_t>("--random-seed").value_or(0)))) {
    read_keys(line);
    if (const auto file = line.value("--payload-file")) {
      std::string delimiter = line.value("--payload-delimiter").value_or("\\n");
      if (delimiter == "\\n") delimiter = "\n";
      print_line("Reading payloads from: ", std::filesystem::absolute(*file).string());
      const std::string text = std::filesystem::exists(*file) ? read_text_file(*file) : "";
      for (std::size_t begin = 0; begin < text.size();) {
        const std::size_t end =
            delimiter.empty() ? begin + 1 : std::min(text.find(delimiter, begin), text.size());
        choices_.push_back(text.substr(begin, end - begin));
        begin = end + delimiter.size();
      }
      if (choices_.empty()) throw illegal_argument("File does not exist or empty file provided.");
      print_line("Number of records read: ", choices_.size());
    } else if (const auto size = line.number<std::int32_t>("--record-size")) {
      random_value_.assign(static_cast<std::size_t>(*size), 'A');
    }
  }

  std::optional<std::string> key_of(std::int64_t record) {
    if (key_range_ == 0) return std::nullopt;
    return std::to_string(has_random_keys_ ? random_->below(key_range_)
                                           : static_cast<std::uint64_t>(record) % key_range_);
  }

  std::string value_of(std::int64_t record) {
    if (!choices_.empty()) return choices_[random_->below(choices_.size())];
    if (random_value_.empty()) return std::to_string(record);
    constexpr std::uint64_t kLetters = 26;
    std::uint64_t bits = 0;
    for (std::size_t i = 0; i < random_value_.size(); ++i, bits /= kLetters) {
      if (i % 8 == 0) bits = random_->next();
      random_value_[i] = static_cast<char>('A' + bits % kLetters);
    }
    return random_value_;
  }

 private:
  void read_keys(const CommandLine& line) {
    const std::string kind = line.value("--key-distribution").value_or("none");
    if (kind != "none" && kind != "range" && kind != "random")
      line.refuse(concat("argument --key-distribution: invalid choice: '", kind,
                         "' (choose from {none,range,random})"));
    const auto range = line.number<std::int32_t>("--record-key-range");
    if (range && *range <= 0) line.refuse("--record-key-range needs a positive number.");
    if (kind != "none" && !range)
      line.refuse("The key distributions 'range' and 'random' need --record-key-range.");
    if (kind == "none" && range)
      line.refuse("--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
    key_range_ = static_cast<std::uint64_t>(range.value_or(0));
    has_random_keys_ = kind == "random";
  }

  const std::unique_ptr<Random> random_;
  std::uint64_t key_range_ = 0;  // 0: the records have no keys
  bool has_random_keys_ = false;
  std::vector<std::string> choices_;
  std::string random_value_;
};

// What has been delivered. Used by the producer's thread, and by others once it has ended.
class Statistics {
 public:
  // `kind` is a word for the records, with a space after it.
  Statistics(std::int64_t records, std::chrono::milliseconds interval, std::string_view kind,
             steady_clock::time_point began)
      : sampling_((records + kMaxSamples - 1) / kMaxSamples), interval_(interval), kind_(kind) {
    all_.began = window_.began = began;
  }

  void add(const Delivery& record) {
    const auto latency =
        std::chrono::duration_cast<std::chrono::milliseconds>(steady_clock::now() - record.added).count();
    if (all_.records % sampling_ == 0) latencies_.push_back(latency);
    for (Sum* sum : {&all_, &window_}) {
      ++sum->records;
      sum->bytes += std::max<std::int64_t>(record.value_bytes, 0);
      sum->latency += latency;
      sum->longest = std::max(sum->longest, latency);
    }
  }

  // Prints the results since the last call if the interval is over.
  void print_window() {
    if (steady_clock::now() - window_.began < interval_ || window_.records == 0) return;
    if (!kind_.empty() && all_.records == window_.records) print_line("In steady state.");
    print_line(window_.records, " records sent, ", summary(window_, 1, 1), ".");
    std::fflush(stdout);
    window_ = Sum();
  }

  void print_total() {
    std::ranges::sort(latencies_);
    std::string text = concat(all_.records, " ", kind_, "records sent, ", summary(all_, 6, 2));
    constexpr std::pair<double, std::string_view> kShares[] = {
        {0.5, "50th"}, {0.95, "95th"}, {0.99, "99th"}, {0.999, "99.9th"}};
    for (const auto& [share, name] : kShares) {
      const auto at = static_cast<std::size_t>(share * static_cast<double>(latencies_.size()));
      text += concat(", ", latencies_.empty() ? 0 : latencies_[at], " ms ", name);
    }
    print_line(text, ".");
  }

 private:
  struct Sum {
    steady_clock::time_point began = steady_clock::now();
    std::int64_t records = 0;
    std::int64_t bytes = 0;
    std::int64_t latency = 0;
    std::int64_t longest = 0;
  };

  static std::string summary(const Sum& sum, int rate_digits, int latency_digits) {
    const double seconds = std::chrono::duration<double>(steady_clock::now() - sum.began).count();
    const auto records = static_cast<double>(sum.records);
    return concat(decimal(records / seconds, rate_digits), " records/sec (",
                  decimal(static_cast<double>(sum.bytes) / seconds / kBytesPerMegabyte, 2), " MB/sec), ",
                  decimal(static_cast<double>(sum.latency) / std::max(records, 1.0), latency_digits),
                  " ms avg latency, ", decimal(static_cast<double>(sum.longest), latency_digits),
                  " ms max latency");
  }

  const std::int64_t sampling_;
  const std::chrono::milliseconds interval_;
  const std::string_view kind_;
  Sum all_;
  Sum window_;
  std::vector<std::int64_t> latencies_;
};

// What to write.
struct PerfPlan {
  std::int64_t records = 0;
  std::int64_t warmup = 0;  // records that the second result leaves out
  double throughput = -1;
  std::chrono::milliseconds interval{0};
  std::chrono::milliseconds transaction{0};  // 0: without transactions
};

PerfPlan read_plan(const CommandLine& line) {
  const auto transaction = line.number<std::int64_t>("--transaction-duration-ms");
  PerfPlan plan{.records = *line.number<std::int64_t>("--num-records"),
                .warmup = line.number<std::int64_t>("--warmup-records").value_or(0),
                .throughput = *line.number<double>("--throughput"),
                .interval = std::chrono::milliseconds(
                    line.number<std::int64_t>("--reporting-interval").value_or(5'000)),
                .transaction = std::chrono::milliseconds(transaction.value_or(3'000))};
  const auto check_positive = [&line](std::string_view flag, std::int64_t value) {
    if (value <= 0) line.refuse(concat(flag, " should be greater than zero."));
  };
  check_positive("--num-records", plan.records);
  if (plan.warmup >= plan.records) {
    line.refuse(
        "The value for --warmup-records must be strictly fewer than the number of records in the "
        "test, --num-records.");
  }
  check_positive("--record-size", line.number<std::int32_t>("--record-size").value_or(1));
  constexpr std::string_view kSettings[] = {"--bootstrap-server", "--command-property", "--producer-props",
                                            "--producer.config", "--command-config"};
  if (std::ranges::none_of(kSettings, [&line](std::string_view flag) { return line.has(flag); })) {
    line.refuse(
        "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config "
        "or --command-config must be specified.");
  }
  for (const auto& [flag, other] : {std::pair{"--command-property", "--producer-props"},
                                    std::pair{"--command-config", "--producer.config"}})
    if (line.has(flag) && line.has(other))
      line.refuse(concat(flag, " and ", other, " cannot be specified together."));
  check_positive("--transaction-duration-ms", plan.transaction.count());
  check_positive("--reporting-interval", plan.interval.count());
  return plan;
}

ProducerSettings perf_producer_settings(const CommandLine& line) {
  Properties properties = read_command_config(line.has("--command-config") ? line.value("--command-config")
                                                                           : line.value("--producer.config"));
  for (const std::string_view flag : {"--producer-props", "--command-property"}) {
    for (const std::string& pair : line.values(flag)) {
      const auto equals = pair.find('=');
      if (equals == std::string::npos) throw illegal_argument("Invalid property: ", pair);
      properties.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
    }
  }
  if (find_property(properties, "client.id") == nullptr)
    properties.emplace_back("client.id", "perf-producer-client");
  if (const auto id = line.value("--transactional-id"))
    properties.emplace_back("transactional.id", *id);
  else if (line.has("--transaction-duration-ms") && find_property(properties, "transactional.id") == nullptr)
    properties.emplace_back("transactional.id",
                            concat("performance-producer-", Uuid::random(*system_random())));
  return producer_settings(properties, line.value("--bootstrap-server"), true);
}

int measure_producer(const CommandLine& line) {
  const PerfPlan plan = read_plan(line);
  Payloads payloads(line);
  const ProducerSettings settings = perf_producer_settings(line);
  Statistics all(plan.records, plan.interval, "", steady_clock::now());
  std::optional<Statistics> steady;
  const auto count = [&](const Delivery& record) {
    if (record.error != nullptr) return print_error_line(record.error->to_string());
    all.add(record);
    if (plan.warmup > 0 && record.tag >= plan.warmup) {
      if (!steady) steady.emplace(plan.records - plan.warmup, plan.interval, "steady state ", record.added);
      steady->add(record);
    }
    (steady ? *steady : all).print_window();
  };
  client::Measurements measured;
  {
    Producer producer(settings, *line.value("--topic"), count);
    if (plan.warmup > 0) {
      print_line("Warmup first ", plan.warmup,
                 " records. Steady state results will print after the complete test summary.");
    }
    const Pace pace(plan.throughput);
    auto transaction_began = steady_clock::now();
    for (std::int64_t i = 0; i < plan.records; ++i) {
      producer.add({.key = payloads.key_of(i), .value = payloads.value_of(i)}, i);
      if (settings.transactional_id && steady_clock::now() - transaction_began >= plan.transaction) {
        producer.commit();
        transaction_began = steady_clock::now();
      }
      pace.wait_for(i + 1);
    }
    if (settings.transactional_id) producer.commit();
    measured = producer.measurements();
  }
  all.print_total();
  if (steady) steady->print_total();
  if (line.has("--print-metrics"))
    print_measurements(measured, "producer-metrics", settings.connection.client_id);
  return 0;
}

}  // namespace

int run_producer_perf_test(Arguments arguments) {
  const std::vector<std::string> words = one_value_each(arguments);
  const CommandLine line(perf_producer_syntax(), words);
  try {
    return measure_producer(line);
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
}

}  // namespace barnabas::tools
