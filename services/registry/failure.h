// The errors of the registry's API.
#pragma once

#include <string>

#include "common/result.h"
#include "common/strings/text.h"

namespace barnabas::registry {

// Confluent's codes. The HTTP status is the first three digits.
enum class Code : int {
  kBadRequest = 400,
  kForbidden = 40301,
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectIsDeleted = 40404,
  kSubjectIsNotDeleted = 40405,
  kVersionIsDeleted = 40406,
  kVersionIsNotDeleted = 40407,
  kNoSettings = 40408,
  kNoMode = 40409,
  kIncompatible = 409,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidLevel = 42203,
  kInvalidMode = 42204,
  kNotPermitted = 42205,
  kStillReferenced = 42206,
  kOtherId = 42207,
  kInvalidSubject = 42208,
  kTooLarge = 42209,
  kInvalidRuleSet = 42210,
  kContextInUse = 42211,
  kStoreFailed = 50001,
  kTimedOut = 50002,
  kInterrupted = 50301,  // our own; see LargeWork::note()
};

struct Failure {
  Code code;
  std::string message;  // sentences

  int status() const { return static_cast<int>(code) / (static_cast<int>(code) < 1000 ? 1 : 100); }
};

template <class T>
using Outcome = Result<T, Failure>;

template <class... Parts>
unexpected<Failure> failure(Code code, const Parts&... parts) {
  return unexpected(Failure{code, concat(parts...)});
}

}  // namespace barnabas::registry
