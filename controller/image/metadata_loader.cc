#include "controller/image/metadata_loader.h"

#include <utility>

#include "common/strings/text.h"

namespace barnabas::controller {

namespace {

// The state while one batch is replayed.
struct Attempt : MetadataLoader::Next {
  std::unique_ptr<ImageBuilder> builder;

  ImageBuilder& open() {
    if (!builder) builder = std::make_unique<ImageBuilder>(*latest);
    return *builder;
  }
  // Finishes the image under construction.
  void close(const BatchPosition& at) {
    latest = open().build(at.last_offset, at.epoch, at.timestamp_ms);
    (before ? held_back : changes).merge(builder->changes());
    builder.reset();
  }
};

MetadataResult<void> begin(Attempt& attempt, const BatchPosition& at) {
  if (attempt.before)
    return error_of(ErrorKind::kInvalidRecord, "a metadata transaction begins inside another");
  attempt.close(at);
  attempt.before = attempt.latest;
  return {};
}

MetadataResult<void> end(Attempt& attempt, const BatchPosition& at, bool keep) {
  if (!attempt.before)
    return error_of(ErrorKind::kInvalidRecord, "the end of a metadata transaction without its begin");
  attempt.close(at);
  if (keep) {
    attempt.changes.merge(attempt.held_back);
  } else {
    ImageBuilder undone(*attempt.before);
    attempt.latest = undone.build(at.last_offset, at.epoch, at.timestamp_ms);
  }
  attempt.held_back = ImageChanges();
  attempt.before = nullptr;
  return {};
}

}  // namespace

MetadataLoader::MetadataLoader(std::shared_ptr<const MetadataImage> start) : latest_(std::move(start)) {}

MetadataResult<MetadataLoader::Next> MetadataLoader::prepare(const MetadataRecords& records,
                                                             const BatchPosition& position) const {
  Attempt attempt{{latest_, before_, {}, held_back_}, nullptr};
  for (const MetadataRecord& record : records) {
    MetadataResult<void> done;
    if (std::holds_alternative<protocol::BeginTransactionRecord>(record)) {
      done = begin(attempt, position);
    } else if (std::holds_alternative<protocol::EndTransactionRecord>(record)) {
      done = end(attempt, position, true);
    } else if (std::holds_alternative<protocol::AbortTransactionRecord>(record)) {
      done = end(attempt, position, false);
    } else {
      done = attempt.open().apply(record);
    }
    if (!done) {
      return error_in(concat(record_name(record), " in the batch that ends at offset ", position.last_offset),
                      done.error());
    }
  }
  attempt.close(position);
  return static_cast<Next&&>(attempt);
}

void MetadataLoader::take(Next next) {
  latest_ = std::move(next.latest);
  before_ = std::move(next.before);
  held_back_ = std::move(next.held_back);
  changes_.merge(next.changes);
}

MetadataResult<void> MetadataLoader::replay(const MetadataRecords& records, const BatchPosition& position) {
  auto next = prepare(records, position);
  if (!next) return unexpected(std::move(next.error()));
  take(std::move(*next));
  return {};
}

void MetadataLoader::amend(const std::function<void(ImageBuilder&)>& change) {
  const auto amended = [&](const std::shared_ptr<const MetadataImage>& image) {
    ImageBuilder builder(*image);
    change(builder);
    changes_.merge(builder.changes());
    return builder.build(image->offset(), image->epoch(), image->timestamp_ms());
  };
  latest_ = amended(latest_);
  if (before_) before_ = amended(before_);
}

void MetadataLoader::set_controller_id(std::int32_t controller_id) {
  amend([=](ImageBuilder& builder) { builder.set_controller_id(controller_id); });
}

void MetadataLoader::set_kraft_version(std::int16_t version) {
  amend([=](ImageBuilder& builder) { builder.set_kraft_version(version); });
}

ImageChanges MetadataLoader::take_changes() {
  return std::exchange(changes_, ImageChanges());
}

}  // namespace barnabas::controller
