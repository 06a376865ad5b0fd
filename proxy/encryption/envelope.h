// Encrypted records, in version 2 of Kroxylicious's format.
//
//   first header   "kroxylicious.io/encryption" with the byte 02
//   value          00 (AES-256-GCM), varint and key id, 00 (no additional data), nonce, ciphertext, tag
//   key id         varint and name of the master key, wrapped data key
//   plain text     signed varint and value, 03 (the headers are not included)
//
// A record with a null value stays as it is. So do all other fields of records and batches.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "common/function_ref.h"
#include "proxy/encryption/data_key.h"
#include "proxy/filters/allowance.h"
#include "records/batch.h"

namespace barnabas::proxy {

// The limit for a new record, before its encryption. Stored ones may be larger.
constexpr std::size_t kMaxPlainRecordBytes = std::size_t{32} << 20;

// Empty unless the value is encrypted. It needs no header, which a dead letter lacks.
std::string master_key_of(ByteView value);

// Encrypts the batches of one request. Single-threaded.
class Encryptor {
 public:
  explicit Encryptor(Allowance allowance = Allowance::full()) : allowance_(allowance) {}

  // The batches keep their codecs if that can save a tenth. Fails unless all of `batches` is understood. With
  // a null key the values stay plain. A value that is encrypted already is an error: with a key its readers
  // would get ciphertext, and without one its writer could read it back decrypted.
  Result<Buffer, CryptError> encrypt(ByteView batches, const std::shared_ptr<DataKey>& key);
  Allowance& allowance() { return allowance_; }

 private:
  // Returns the size of the values that it has encrypted.
  Result<std::size_t, CryptError> add_records(const records::BatchView& batch, Buffer& out);

  std::shared_ptr<DataKey> key_;
  std::optional<Cipher> cipher_;
  Buffer head_;  // of a value, up to its nonce
  Allowance allowance_;
};

// Decrypts the batches of one response. Single-threaded.
class Decryptor {
 public:
  // Called when a record has another key than the one before. For a null key, the record stays encrypted.
  using KeyOf = FunctionRef<FoundKey(const KeyId&)>;
  // What `key_of` refers to outlives the object.
  explicit Decryptor(KeyOf key_of, Allowance allowance = Allowance::full())
      : key_of_(key_of), allowance_(allowance) {}

  // Only calls `key_of`.
  void visit_keys(const records::BatchView& batch);
  // Appends the batch to `out`, without compression if it has changed and is no larger that way. Appends
  // nothing after an error.
  Result<void, CryptError> decrypt(const records::BatchView& batch, Buffer& out);
  // Once it is spent, further batches should be left for the next response.
  Allowance& allowance() { return allowance_; }

 private:
  // The record as its producer has sent it. The value is valid until the next call.
  Result<records::RecordView, CryptError> plain_record(const records::RecordView& stored);
  // Sets key_ for an encrypted value, and returns its box.
  Result<ByteView, CryptError> select_key(ByteView value);
  // Nullopt: it stays encrypted. The view is valid until the next call.
  Result<std::optional<ByteView>, CryptError> plain_value(ByteView value);

  const KeyOf key_of_;
  Buffer head_;  // of the last value, up to its nonce
  FoundKey key_;
  std::optional<Cipher> cipher_;
  Buffer text_;
  Allowance allowance_;
};

}  // namespace barnabas::proxy
