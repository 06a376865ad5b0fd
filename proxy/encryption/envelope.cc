#include "proxy/encryption/envelope.h"

#include <algorithm>
#include <bit>

#include "proxy/encryption/rules.h"
#include "records/compression.h"
#include "records/record.h"
#include "records/record_parser.h"

namespace barnabas::proxy {
namespace {

using records::kBatchHeaderBytes;
using records::RecordView;

// The encoded header. Its last two bytes are the length of its value and the version.
constexpr std::string_view kEnvelopeMark = "\x34kroxylicious.io/encryption\x02\x02";
constexpr std::uint8_t kWithoutHeaders = 3;
constexpr std::size_t kMaxKeyIdBytes = 2048;

auto damaged(std::string_view reason) {
  return crypt_error(CryptError::Kind::kDamaged, std::string(reason));
}

auto unreadable_batch(records::RecordFault fault) {
  return fault == records::RecordFault::kTooLarge
             ? crypt_error(CryptError::Kind::kTooLarge,
                           "the encrypted records exceed 64 MiB without compression")
             : damaged(records::record_fault_name(fault));
}

auto too_much_to_encrypt() {
  return crypt_error(
      CryptError::Kind::kTooLarge,
      "a record exceeds 32 MiB without compression, or the request needs more than 64 MiB or 10 s");
}

std::uint64_t zigzag(std::int64_t number) {
  return static_cast<std::uint64_t>(number) << 1 ^ static_cast<std::uint64_t>(number >> 63);
}

std::size_t varint_bytes(std::uint64_t number) {
  return (static_cast<std::size_t>(std::bit_width(number | 1)) + 6) / 7;
}

void append_varint(Buffer& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) out.push_back(static_cast<std::uint8_t>(number | 0x80));
  out.push_back(static_cast<std::uint8_t>(number));
}

void append_bytes(Buffer& out, ByteView bytes) {
  out.insert(out.end(), bytes.data(), bytes.data() + bytes.size());
}

// Takes a length and so many bytes from `rest`.
std::optional<ByteView> take_sized(ByteView& rest, bool is_signed) {
  const std::uint8_t* at = rest.data();
  const std::uint8_t* const end = at + rest.size();
  std::uint64_t size = 0;
  if (!records::read_unsigned(at, end, size, 5) || (is_signed && size % 2 != 0)) return std::nullopt;
  if (is_signed) size /= 2;
  if (size > static_cast<std::size_t>(end - at)) return std::nullopt;
  rest = ByteView(at + size, end);
  return ByteView(at, size);
}

// In any version of the format.
bool is_marked(const RecordView& record) {
  return record.value &&
         as_text(record.headers.bytes()).starts_with(kEnvelopeMark.substr(0, kEnvelopeMark.size() - 2));
}

// With `mark`, the record gets that first header.
void append_record(Buffer& out, const RecordView& record, std::string_view mark = {}) {
  const ByteView key = record.key.value_or(ByteView()), value = record.value.value_or(ByteView());
  const std::uint64_t time = zigzag(record.timestamp_delta), offset = zigzag(record.offset_delta),
                      key_size = record.key ? 2 * key.size() : 1,
                      value_size = record.value ? 2 * value.size() : 1,
                      headers = zigzag(record.headers.count() + (mark.empty() ? 0 : 1));
  std::size_t size = 1 + key.size() + value.size() + mark.size() + record.headers.bytes().size();
  for (const std::uint64_t number : {time, offset, key_size, value_size, headers})
    size += varint_bytes(number);
  // Otherwise the bytes after a large value would make the buffer grow again, and copy that value.
  if (out.size() + size > out.capacity()) out.reserve(2 * (out.size() + size));
  append_varint(out, 2 * size);
  out.push_back(static_cast<std::uint8_t>(record.attributes));
  for (const std::uint64_t number : {time, offset, key_size}) append_varint(out, number);
  append_bytes(out, key);
  append_varint(out, value_size);
  append_bytes(out, value);
  append_varint(out, headers);
  append_bytes(out, as_bytes(mark));
  append_bytes(out, record.headers.bytes());
}

// Completes the batch from `start` on, which has its old header and uncompressed records.
void finish_batch(Buffer& out, std::size_t start, records::Codec codec) {
  if (codec != records::Codec::kNone) {
    // The fastest level finds the repeated key ids, and no level shrinks ciphertext.
    const Buffer packed = records::compress(codec, ByteView(out).subspan(start + kBatchHeaderBytes), 1);
    out.resize(start + kBatchHeaderBytes);
    append_bytes(out, packed);
  }
  const auto batch = std::span(out).subspan(start);
  std::uint8_t& attributes = batch[records::position::kAttributes + 1];
  attributes = static_cast<std::uint8_t>((attributes & ~7) | static_cast<int>(codec));
  store_be(&batch[records::position::kLength],
           static_cast<std::int32_t>(batch.size() - records::kLogOverheadBytes));
  records::seal_batch(batch);
}

Buffer head_of_values(const KeyId& id) {
  Buffer head{0};
  append_varint(head, varint_bytes(id.master.size()) + id.master.size() + id.wrapped.size());
  append_varint(head, id.master.size());
  append_bytes(head, as_bytes(id.master));
  append_bytes(head, as_bytes(id.wrapped));
  head.push_back(0);
  return head;
}

// Takes the head of a value from `rest`.
std::optional<KeyId> take_key_id(ByteView& rest) {
  if (rest.empty() || rest[0] != 0) return std::nullopt;
  rest = rest.subspan(1);
  auto id = take_sized(rest, false);
  if (!id || id->size() > kMaxKeyIdBytes || rest.empty() || rest[0] != 0) return std::nullopt;
  rest = rest.subspan(1);
  const auto master = take_sized(*id, false);
  if (!master || !is_key_name(as_text(*master)) || id->empty()) return std::nullopt;
  return KeyId{std::string(as_text(*master)), std::string(as_text(*id))};
}

// A broker copies a value into a dead letter without its headers (KIP-1191).
bool has_envelope(const RecordView& record) {
  if (is_marked(record)) return true;
  if (!record.value || record.headers.empty()) return false;
  ByteView value = *record.value;
  return as_text(record.headers.bytes()).substr(1).starts_with("__dlq.errors.") && take_key_id(value);
}

}  // namespace

std::string master_key_of(ByteView value) {
  const auto id = take_key_id(value);
  return id && (id->wrapped.starts_with("file:") || id->wrapped.starts_with("vault:")) ? id->master : "";
}

Result<Buffer, CryptError> Encryptor::encrypt(ByteView batches, const std::shared_ptr<DataKey>& key) {
  if (key && key != key_) {
    cipher_.emplace(key->bytes);
    head_ = head_of_values(key->id);
  }
  key_ = key;
  Buffer out;
  out.reserve(batches.size() + batches.size() / 4);
  records::BatchSplitter splitter(batches);
  for (records::BatchView batch;;) {
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kEnd) return out;
    if (outcome != records::SplitOutcome::kBatch || batch.is_control() || batch.count() < 1)
      return damaged("the batch is malformed");
    if (!allowance_.may_go_on()) return too_much_to_encrypt();
    if (!batch.crc_is_valid()) return damaged("the batch has a wrong checksum");
    const std::size_t start = out.size();
    append_bytes(out, key ? batch.bytes().first(kBatchHeaderBytes) : batch.bytes());
    const auto ciphertext = add_records(batch, out);
    if (!ciphertext) return unexpected(ciphertext.error());
    const bool may_shrink = *ciphertext < (out.size() - start) / 10 * 9;
    if (key) finish_batch(out, start, may_shrink ? batch.codec() : records::Codec::kNone);
  }
}

Result<std::size_t, CryptError> Encryptor::add_records(const records::BatchView& batch, Buffer& out) {
  const std::size_t start = out.size();
  records::BatchRecords walk(batch, allowance_.limits(kMaxPlainRecordBytes));
  Buffer value = head_;
  std::size_t ciphertext = 0;
  const RecordView* record = nullptr;
  while (allowance_.has_room_for(std::max(out.size() - start, walk.bytes_read())) &&
         (record = walk.next()) != nullptr) {
    if (record->size_in_bytes > kMaxPlainRecordBytes) break;
    // A tool may have dropped or moved the header.
    if (has_envelope(*record) || (record->value && !master_key_of(*record->value).empty())) break;
    if (key_ && !record->value) {
      append_record(out, *record);
    } else if (key_) {
      value.resize(head_.size() + kNonceBytes);
      key_->write_nonce(&value[head_.size()]);
      append_varint(value, 2 * record->value->size());
      value.reserve(value.size() + record->value->size() + 1 + kTagBytes);
      append_bytes(value, *record->value);
      value.push_back(kWithoutHeaders);
      value.resize(value.size() + kTagBytes);
      cipher_->seal(std::span(value).subspan(head_.size()));
      ciphertext += record->value->size();
      RecordView sealed = *record;
      sealed.value = value;
      append_record(out, sealed, kEnvelopeMark);
    }
  }
  allowance_.count(batch, walk, out.size() - start);
  if (walk.fault() == records::RecordFault::kTooLarge) return too_much_to_encrypt();
  if (walk.fault() != records::RecordFault::kNone) return unreadable_batch(walk.fault());
  if (allowance_.is_spent() || (record != nullptr && record->size_in_bytes > kMaxPlainRecordBytes))
    return too_much_to_encrypt();
  if (record != nullptr)
    return damaged(
        "a record is encrypted already; write it directly to the brokers, or give its topic a key in only "
        "one proxy");
  return ciphertext;
}

Result<ByteView, CryptError> Decryptor::select_key(ByteView value) {
  if (head_.empty() || !as_text(value).starts_with(as_text(head_))) {
    ByteView box = value;
    const auto id = take_key_id(box);
    if (!id) return damaged("the encrypted value has an unknown format");
    head_.assign(value.data(), box.data());
    key_ = key_of_(*id);
    cipher_.reset();
  }
  if (!key_) return unexpected(key_.error());
  return value.subspan(head_.size());
}

Result<std::optional<ByteView>, CryptError> Decryptor::plain_value(ByteView value) {
  const auto box = select_key(value);
  if (!box) return unexpected(box.error());
  if (!*key_) return std::nullopt;
  if (!cipher_) cipher_.emplace((*key_)->bytes);
  if (!cipher_->open(*box, text_)) return damaged("the value was changed after its encryption");
  ByteView rest = text_;
  const auto plain = take_sized(rest, true);
  if (!plain || rest.size() != 1 || rest[0] != kWithoutHeaders)
    return damaged("the decrypted value has an unknown format");
  return plain;
}

Result<RecordView, CryptError> Decryptor::plain_record(const RecordView& stored) {
  if (!has_envelope(stored)) return stored;
  const ByteView headers = stored.headers.bytes();
  const bool has_mark = is_marked(stored);
  if (has_mark && !as_text(headers).starts_with(kEnvelopeMark))
    return damaged("the encrypted value has an unknown version");
  const auto plain = plain_value(*stored.value);
  if (!plain) return unexpected(plain.error());
  if (!*plain) return stored;
  RecordView record = stored;
  record.value = *plain;
  if (has_mark) record.headers = {headers.subspan(kEnvelopeMark.size()), record.headers.count() - 1};
  return record;
}

void Decryptor::visit_keys(const records::BatchView& batch) {
  if (batch.is_control()) return;
  records::BatchRecords walk(batch, allowance_.limits());
  while (const RecordView* record = walk.next())
    if (has_envelope(*record) && !select_key(*record->value)) break;
  allowance_.count(batch, walk);
}

Result<void, CryptError> Decryptor::decrypt(const records::BatchView& batch, Buffer& out) {
  const std::size_t start = out.size();
  records::BatchRecords walk(batch, allowance_.limits());
  const auto fail = [&](CryptError error) {
    out.resize(start);
    allowance_.count(batch, walk);
    error.offset = walk.offset();
    return unexpected(std::move(error));
  };
  // A new checksum would hide the damage from the client.
  if (!batch.crc_is_valid()) return fail(damaged("the batch has a wrong checksum").error());
  append_bytes(out, batch.bytes().first(kBatchHeaderBytes));
  bool is_changed = false;
  while (const RecordView* stored = batch.is_control() ? nullptr : walk.next()) {
    const auto record = plain_record(*stored);
    if (!record) return fail(record.error());
    is_changed |= record->value && record->value->data() != stored->value->data();
    append_record(out, *record);
  }
  if (walk.fault() != records::RecordFault::kNone) return fail(unreadable_batch(walk.fault()).error());
  allowance_.count(batch, walk);
  if (is_changed) {
    // Otherwise keys and headers that compress well would make the response larger than the client allows.
    const bool has_grown = out.size() - start > batch.bytes().size();
    finish_batch(out, start, has_grown ? batch.codec() : records::Codec::kNone);
  } else {
    out.resize(start);
    append_bytes(out, batch.bytes());
  }
  return {};
}

}  // namespace barnabas::proxy
