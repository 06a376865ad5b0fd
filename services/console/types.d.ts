// What the pages read of the HTTP routes; /openapi.json has all fields.

/** A 64-bit integer. From 16 digits on it is a string; calculate with BigInt. */
type Int = number | string;
type Child = Node | string | null | undefined | false | Child[];
type Query = Record<string, string | number | boolean | string[] | null | undefined>;

interface List<Item> {
  data: Item[];
  metadata: { next: string | null };
  total_count: number;
}

type Change =
  | "create-topics"
  | "delete-topics"
  | "topics"
  | "nodes"
  | "records"
  | "groups"
  | "schemas"
  | "brokers"
  | "acls"
  | "quotas"
  | "users"
  | "transactions"
  | "faults"
  | "switch";

interface PartitionName {
  topic_name: string;
  partition_id: number;
}

interface ReadingGroup {
  group_id: string;
  type: string;
  state: string;
  members_count: number;
  lag: Int | null;
  lag_without_offset: Int;
}

interface TopicSummary {
  topic_name: string;
  encryption?: { key: string | null; is_decrypted: boolean };
  is_internal: boolean;
  is_protected: boolean;
  partitions_count: number;
  replication_factor: number;
  offline_count: number;
  under_replicated_count: number;
  offsets_count: Int | null;
  size_bytes: Int | null;
  groups: ReadingGroup[] | null;
}

interface PartitionSummary {
  partition_id: number;
  leader_id: number | null;
  replicas: number[];
  in_sync_replicas: number[];
  earliest_offset: Int | null;
  last_stable_offset: Int | null;
  latest_offset: Int | null;
  size_bytes: Int | null;
}

interface TopicDetails extends TopicSummary {
  topic_id: string;
  partitions: PartitionSummary[];
}

interface GroupSummary extends ReadingGroup {
  lag_ms: Int | null;
  coordinator_id: number;
  topics: string[];
}

interface GroupDetails extends GroupSummary {
  catch_up_ms: Int | null;
  waits_for: HeldPartition[] | null;
  assignor: string | null;
  members: {
    member_id: string;
    instance_id: string | null;
    client_id: string;
    host: string;
    assignment: PartitionName[];
  }[];
  offsets: (PartitionName & { offset: Int | null; latest_offset: Int | null; lag: Int | null; lag_ms: Int | null })[];
  rebalances_from: string;
  rebalances: { time: string; client_id: string | null; host: string | null; reason: string }[];
}

interface OffsetChange extends PartitionName {
  previous_offset: Int | null;
  offset: Int | null;
}

interface HistoryPoint {
  time: string;
  written_per_second: number | null;
  read_per_second: number | null;
  lag: Int | null;
}

interface Samples {
  interval_ms: number;
  data: HistoryPoint[];
}

interface Consequence {
  check: string;
  severity: "ERROR" | "WARNING" | "NOTE";
  summary: string;
  client: string | null;
  evidence: string;
  cure: string;
  topic_name: string | null;
  group_id: string | null;
  transactional_id: string | null;
  broker_id: number | null;
}

interface Finding extends Consequence {
  consequences: Consequence[];
  omitted_consequence_count: number;
}

interface Findings {
  node_id: number | null;
  observing_node_ids: number[];
  observed_seconds: number;
  omitted_count: number;
  unchecked: { subject: string; reason: string }[];
  data: Finding[];
}

interface TimelineLine {
  time_ms: number;
  first_ms: number;
  last_ms: number;
  count: number;
  client_id: string | null;
  host: string | null;
  group_id: string | null;
  topic_name: string | null;
  is_problem: boolean;
  skips_records: boolean;
  text: string;
}

interface Timeline {
  omitted_count: number;
  unchecked: Findings["unchecked"];
  data: TimelineLine[];
}

interface Broker {
  broker_id: number;
  host: string | null;
  port: number | null;
  rack: string | null;
  is_fenced?: boolean;
}

interface BrokerLogDirs {
  broker_id: number;
  log_dirs: { usable_bytes: Int | null; size_bytes: Int | null; replicas: unknown[] | null }[] | null;
}

interface QuorumMember {
  node_id: number;
  log_end_offset: Int | null;
  lag: Int | null;
  last_fetch_at: string | null;
  is_silent: boolean;
}

interface Quorum {
  leader_id: number;
  leader_epoch: number;
  voters: QuorumMember[];
  observers: QuorumMember[];
}

interface NodeStatus {
  node_id: number;
  is_broker: boolean;
  is_alive: boolean;
  is_leaving: boolean;
  set_aside_for: string | null;
  replicas_count: number;
  in_sync_count: number;
  leaders_count: number;
  is_safe_to_stop: boolean;
  stop_risks: string[];
  stop_notes: string[];
}

interface NodeChange {
  type: string;
  node_id: number | null;
  topic_name: string | null;
  replication_factor: number | null;
  throttle: Int | null;
  is_automatic: boolean;
  moves_left: number;
  bytes_left: Int | null;
  obstacle: string | null;
}

interface NodeReport {
  nodes: NodeStatus[];
  changes: NodeChange[];
  changes_id: string;
}

interface PlannedMove {
  topic_name: string;
  partition_id: number;
  old_replicas: number[];
  new_replicas: number[];
  bytes_to_copy: Int | null;
}

interface MovePlan {
  moves_count: number;
  bytes_to_copy: Int | null;
  moves: PlannedMove[];
  plan_id: string;
  changes_nothing: boolean;
  warnings: string[];
  notes: string[];
}

interface Setting {
  synonyms: { name: string; value: string | null; source: string }[];
  name: string;
  value: string | null;
  source: string;
  is_read_only: boolean;
  is_sensitive: boolean;
}

/** A key, a value, or the value of a header. Both fields are null if the record has none. */
interface Content {
  data: string | null;
  format: string | null;
  schema?: UsedSchema;
}

interface UsedSchema {
  schema_id?: number;
  guid?: string;
  type?: string;
  message?: string;
  is_guessed?: boolean;
  error?: string;
}

interface Subject {
  compatibility: string | null;
  versions: number[];
}

interface SubjectSummary extends Partial<Subject> {
  subject: string;
  type?: string;
}

interface SchemaVerdict {
  is_accepted: boolean;
  problems: string[];
  version: number | null;
}

interface SubjectVersion {
  version: number;
  schema_id: number | null;
  type: string;
  schema: string;
  references: { name: string; subject: string; version: number }[];
}

interface KafkaRecord {
  partition_id: number;
  offset: Int;
  timestamp: string;
  is_aborted?: boolean;
  key: string | null;
  key_format: string | null;
  value: string | null;
  value_format: string | null;
  key_schema?: UsedSchema;
  value_schema?: UsedSchema;
  headers: { name: string; value: string | null; value_format: string | null }[];
  fields?: Record<string, string>;
}

interface RecordList extends List<KafkaRecord> {
  partitions: { partition_id: number; earliest_offset: Int; latest_offset: Int; next_offset: Int }[];
}

interface RecordScan {
  cursor: string | null;
  searched_offsets: Int;
  total_offsets: Int;
  decoding_error: string | null;
}

interface RecordSearch extends RecordScan {
  data: KafkaRecord[];
}

interface RecordCount extends RecordScan {
  records_count: Int;
}

interface RecordTransfer {
  records_count: number;
  write_id: string;
  is_repeatable: boolean;
  refused_count: number;
  refused: string[];
  key_hash: string | null;
  warnings: string[];
}

/** The error of a write that has begun. */
interface WriteFailure extends RecordTransfer {
  is_exact: boolean;
  is_refusal: boolean;
}

interface RecordWrite extends RecordTransfer {
  partition_id: number | null;
  offset: Int | null;
}

interface RecordImport extends RecordTransfer {
  aborted_count: number;
  schema_ids: string;
}

interface RecordCopy extends RecordScan, RecordTransfer {
  first_cursor: string;
  hidden_offsets: Int;
}

interface Transaction {
  transactional_id: string;
  state: string;
  producer_id: Int;
  producer_epoch: number;
  timeout_ms: number;
  started_at: string | null;
  partitions: PartitionName[];
}

interface HeldPartition extends PartitionName {
  producer_id: Int;
  transaction_start_offset: Int;
  last_timestamp: string | null;
  is_hanging: boolean | null;
  transactional_id: string | null;
}

/** Of a broker, with host and listener, or of a proxy, with client and cluster. */
interface Connection {
  host?: string;
  listener?: string;
  client?: string;
  cluster?: string;
  opened_at: string;
  principal: string | null;
  client_id: string | null;
  software_name: string | null;
  software_version: string | null;
  received_bytes: Int;
  sent_bytes: Int;
}

interface Acl {
  resource_type: string;
  resource_name: string;
  pattern_type: string;
  principal: string;
  host: string;
  operation: string;
  permission: string;
}

interface User {
  user_name: string;
  credentials: { mechanism: string; iterations: number }[];
}

interface Quota {
  entity: Record<string, string | null>;
  values: Record<string, Int>;
}

interface SwitchCheck {
  ready: boolean;
  obstacles: string[];
  warnings: string[];
  notes: string[];
  obstacle_count: number;
  nearly_ready: boolean;
  offsets: number | null;
  offsets_left: number | null;
  partitions: number | null;
  partitions_ready: number | null;
  groups: number | null;
  groups_ready: number | null;
  ignored_topics: string[];
}

interface ProxyCluster {
  name: string;
  listen: string;
  bootstrap_servers: string[];
  connections: number;
  faults: string[];
  switch: { writes: "open" | "draining" | "held"; target: string; targets: string[] } | null;
  brokers: { broker_id: number; upstream: string; port: number }[];
}

type Refusal = { count: Int } & Record<
  | "last_at"
  | "cluster"
  | "result"
  | "principal"
  | "address"
  | "client_id"
  | "event"
  | "api"
  | "resource"
  | "name"
  | "rule"
  | "detail",
  string
>;

interface BackupPoint {
  time: string;
  topics_count: number;
  size_bytes: Int;
}

interface Backup {
  retention_ms: Int | null;
  points_count: number;
  points: BackupPoint[];
  deleted_topics: { topic_name: string; last_time: string }[];
  time: string | null;
  topics: { topic_name: string; partitions_count: number; offsets_count: Int; size_bytes: Int; is_complete: boolean }[];
}

interface Restore {
  restore_id: string;
  topic: string;
  as: string;
  at: string | null;
  dry_run: boolean;
  state: "RUNNING" | "DONE" | "FAILED";
  started_at: string;
  omitted_lines_count: number;
  lines: string[];
  problems: string[];
}
