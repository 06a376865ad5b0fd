// Lets a thread that must not wait for the disk try a read.
#pragma once

namespace barnabas::storage {

// While an object exists, the reads of its thread fail with EAGAIN if the bytes are not in the page cache. A
// Log reports that as kNoSpace and stays unchanged, as for a lack of descriptors. The caller then discards
// what it has read and repeats the work on a thread that may wait. A file system that cannot tell reads as
// usual.
class CachedReadsOnly {
 public:
  CachedReadsOnly();
  ~CachedReadsOnly();
  CachedReadsOnly(const CachedReadsOnly&) = delete;
  CachedReadsOnly& operator=(const CachedReadsOnly&) = delete;

  bool has_missed() const { return has_missed_; }

  // For implementations of File: the object of this thread or null, and the note of a failed read.
  static CachedReadsOnly* current();
  void miss() { has_missed_ = true; }

 private:
  CachedReadsOnly* const outer_;
  bool has_missed_ = false;
};

}  // namespace barnabas::storage
