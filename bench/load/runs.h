// The runs of the load program; each prints one line of figures. All throw std::runtime_error.
#pragma once

#include "bench/load/arguments.h"

namespace barnabas::bench {

// Sends --records of --size bytes to --topic in batches of --batch bytes, with --acks. --keys N gives each
// record one of N keys; use --create no if the topic exists.
void run_produce(const Arguments& arguments);
// Reads --records of --topic from the beginning.
void run_consume(const Arguments& arguments);
// Sends --rate records a second for --seconds on a fixed schedule, regardless of responses, and reads them
// back.
void run_latency(const Arguments& arguments);
// Creates --topics topics with --partitions each. --delete NAME deletes a topic. --create NAME creates one
// and --change NAME changes one, with every --config KEY=VALUE.
void run_topics(const Arguments& arguments);
// Opens --count connections to --port, sends --rounds requests on each, and keeps them open until stdin
// closes.
void run_connections(const Arguments& arguments);
// Starts the program after `--` and waits until --port is open and the first record is acknowledged.
void run_startup(const Arguments& arguments);

// Runs --producers librdkafka clients for --seconds. Each has a thread and a partition of --topic, and
// commits one record per transaction.
void run_transactions(const Arguments& arguments);
// The same with Produce 12 and EndTxn 5 encoded by hand, all on one thread, so that the client does not limit
// the result.
void run_raw_transactions(const Arguments& arguments);

// Runs --groups with --members each, of the consumer or the classic --protocol, all subscribed to --topic,
// over --connections: until all members have an assignment, then for --idle seconds of heartbeats (0 for
// none). Prints a line at the start, when all groups are settled, when the heartbeats are evenly spread, and
// at the end of the idle time.
void run_groups(const Arguments& arguments);

// Makes the system calls of --nodes brokers for --warm-up and then --seconds, with files in --folder: --rate
// records a second to
// --active partitions, with --linger milliseconds and with --flush never or group. Needs no broker.
void run_bare_loop(const Arguments& arguments);

}  // namespace barnabas::bench
