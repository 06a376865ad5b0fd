// ./dev tidy reads this file first, and fails unless clang-tidy reports exactly the marked lines.
#include <functional>

#include "common/result.h"

template <class T>
using IoResult = barnabas::Result<T, int>;

struct File {
  virtual ~File() = default;
  virtual IoResult<void> sync() = 0;
};
barnabas::Result<int, int> count();

bool drop(File& file, const std::function<IoResult<void>()>& callback, bool is_needed) {
  count();                     // reported
  if (is_needed) file.sync();  // reported
  callback();                  // reported
  (void)file.sync();
  IoResult<void> kept;
  kept = file.sync();
  return kept.has_value();
}
