// The objects of a backup: a pack, or the fields of a document, which a checksum would keep from the fuzzer.
#include <algorithm>
#include <cstdlib>

#include "broker/tiering/backup_documents.h"
#include "storage/backup/committed_batches.h"
#include "storage/backup/packs.h"

namespace barnabas {
namespace {

class OneObject final : public storage::ObjectStore {
 public:
  explicit OneObject(ByteView bytes) : bytes_(bytes) {}
  storage::StoreResult<std::size_t> get(const std::string&, std::int64_t position,
                                        std::span<std::uint8_t> into) override {
    const ByteView rest = bytes_.subspan(std::min(static_cast<std::size_t>(position), bytes_.size()));
    const std::size_t count = std::min(rest.size(), into.size());
    std::copy_n(rest.begin(), count, into.begin());
    return count;
  }
  storage::StoreResult<void> put(const std::string&, std::int64_t, storage::ObjectSource) override {
    std::abort();
  }
  storage::StoreResult<void> remove(const std::string&) override { std::abort(); }
  storage::StoreResult<void> list(const std::string&, FunctionRef<void(const std::string&)>) override {
    std::abort();
  }
  void cancel() override {}

 private:
  const ByteView bytes_;
};

template <class Document>
void read_and_write(ByteView input) {
  using namespace storage::backup_codec;
  if (const auto document = from_fields<Document>(Buffer(input.begin(), input.end()), ""))
    if (!from_fields<Document>(unseal(seal(fields_of(*document)), ""), "")) std::abort();
}

}  // namespace
}  // namespace barnabas

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace barnabas;
  const ByteView input(data, size);
  read_and_write<storage::Point>(input);
  read_and_write<storage::Report>(input);
  read_and_write<storage::KeeperNote>(input);
  read_and_write<broker::BackupDefinitions>(input);
  storage::BackupListing().add(std::string(as_text(input)));
  const std::vector<storage::ChunkEntry> index{{{}, 0, 100, 0, static_cast<std::uint32_t>(size)}};
  Buffer pack =
      storage::backup_codec::fields_of(storage::backup_codec::seal(storage::backup_codec::fields_of(index)));
  pack.insert(pack.end(), input.begin(), input.end());
  for (const ByteView object : {input, ByteView(pack)}) {
    OneObject store(object);
    const auto chunks = storage::read_pack(store, "", [](const storage::ChunkEntry&) { return true; });
    for (const storage::UnpackedChunk& chunk : chunks.value_or(std::vector<storage::UnpackedChunk>()))
      if (!std::ranges::all_of(storage::leading_batches(chunk.batches), &records::BatchView::crc_is_valid))
        std::abort();
  }
  return 0;
}
