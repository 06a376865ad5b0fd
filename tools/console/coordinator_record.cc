#include "tools/console/coordinator_record.h"

#include "tools/console/message_json.h"

namespace barnabas::tools {

CoordinatorRecord read_coordinator_record(CoordinatorLog log, ByteView key, std::optional<ByteView> value,
                                          bool opens_consumers) {
  protocol::Reader key_reader(key);
  CoordinatorRecord record{.type = key_reader.int16()};
  if (key_reader.failed()) throw undecodable("Could not read version from key's buffer.");
  const auto read = [&]<class Key, class Value>() {
    record.key_name = Key::kName;
    record.key = json_of(read_message<Key>(key_reader, 0), 0);
    if (!value) return;
    protocol::Reader reader(*value);
    record.version = reader.int16();
    record.value = json_of(read_message<Value>(reader, record.version), record.version, opens_consumers);
  };
  if (log == CoordinatorLog::kGroups) protocol::with_group_record(record.type, read);
  if (log == CoordinatorLog::kTransactions) protocol::with_transaction_record(record.type, read);
  if (log == CoordinatorLog::kShares) protocol::with_share_record(record.type, read);
  return record;
}

}  // namespace barnabas::tools
