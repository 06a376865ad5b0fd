#include "broker/metrics/quorum_metrics.h"

#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

controller::QuorumStatus quorum_status(const QuorumSources& sources) {
  const controller::ControllerMeasurements& measurements = sources.controller.measurements();
  const MutexLock lock(measurements.mutex);
  const bool only_observes = measurements.quorum.state.empty() && sources.follower != nullptr;
  return only_observes ? sources.follower->status() : measurements.quorum;
}

void write_raft_channel(MetricsWriter& writer, const QuorumTraffic& traffic) {
  const auto counter = [&](std::string_view name, std::string_view help, const Counter& count) {
    writer.counter(concat("kafka_server_raft_channel_metrics_", name, "_total"), help, {},
                   static_cast<double>(count.value()));
  };
  counter("request", "Requests to the nodes of the quorum.", traffic.requests);
  counter("response", "Responses from the nodes of the quorum.", traffic.responses);
  counter("outgoing_byte", "Bytes of requests to the nodes of the quorum.", traffic.bytes_out);
  counter("incoming_byte", "Bytes of responses from the nodes of the quorum.", traffic.bytes_in);
}

void write_raft(MetricsWriter& writer, const controller::QuorumStatus& status,
                const controller::ControllerMeasurements& measurements) {
  const auto gauge = [&](std::string_view name, std::string_view help, std::int64_t value) {
    writer.gauge(concat("kafka_server_raft_metrics_", name), help, {}, static_cast<double>(value));
  };
  gauge("current_leader", "Leader of the metadata quorum, -1 if unknown.", status.leader_id);
  gauge("current_epoch", "Epoch of the metadata quorum.", status.epoch);
  gauge("current_vote", "Voter that this node voted for in this epoch, -1 for none.", status.voted_id);
  gauge("high_watermark", "Offset after the newest committed metadata record, -1 if unknown.",
        status.high_watermark);
  gauge("log_end_offset", "Offset after the newest metadata record.", status.log_end_offset);
  writer.gauge("kafka_server_raft_metrics_current_state_info",
               "1 for the current state of this node in the quorum.",
               {{"current_state", std::string(status.state)}}, 1);
  writer.counter("kafka_server_raft_metrics_append_records_total", "Metadata records appended as the leader.",
                 {}, static_cast<double>(measurements.appended_records.value()));
  writer.counter("kafka_server_raft_metrics_fetch_records_total", "Metadata records fetched from the leader.",
                 {}, static_cast<double>(status.fetched_records));
  writer.average_and_max("kafka_server_raft_metrics_commit_latency",
                         "Milliseconds until metadata records were committed.", {}, measurements.commit_time);
  writer.average_and_max("kafka_server_raft_metrics_election_latency",
                         "Milliseconds that leader elections took.", {}, measurements.election_time);
}

}  // namespace

void write_quorum_metrics(MetricsWriter& writer, const QuorumSources& sources) {
  const controller::ControllerMeasurements& measurements = sources.controller.measurements();
  const controller::QuorumStatus status = quorum_status(sources);
  const bool is_active = sources.controller.is_active();
  write_raft(writer, status, measurements);
  for (const auto& [voter, silence_ms] : status.silences_ms)
    writer.gauge("barnabas_quorum_voter_silence_seconds",
                 "Time since the voter last fetched from this node, which is the active controller.",
                 {{"voter", std::to_string(voter)}}, static_cast<double>(silence_ms) / 1000);
  write_raft_channel(writer, sources.traffic);
  writer.gauge("kafka_controller_kafkacontroller_activecontrollercount",
               "1 on the node that is the active controller.", {}, is_active);
  writer.summary("kafka_controller_controllereventmanager_eventqueuetimems",
                 "Milliseconds that commands waited for the controller's thread.", {},
                 measurements.queue_time);
  writer.summary("kafka_controller_controllereventmanager_eventqueueprocessingtimems",
                 "Milliseconds that the controller's thread took for a command.", {},
                 measurements.processing_time);
  writer.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
                 "Elections of a leader that may lack committed records.", {},
                 static_cast<double>(measurements.unclean_elections.value()));
  writer.gauge("kafka_controller_kafkacontroller_metadataerrorcount",
               "Failures to write or apply metadata since the start.", {},
               static_cast<double>(measurements.errors.value()));
  writer.gauge("kafka_controller_kafkacontroller_lastappliedrecordlagms",
               "Milliseconds since this node last had all committed metadata; 0 on the active controller.",
               {}, is_active ? 0 : static_cast<double>(sources.clock.monotonic_ms() - status.current_at_ms));
}

}  // namespace barnabas::broker
