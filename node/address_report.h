// Tells the program that has started the servers where they listen: barnabas.addresses.file.
#pragma once

#include <string>
#include <vector>

#include "common/result.h"
#include "node/server.h"

namespace barnabas::node {

// The file exists only while the servers are ready: the destructor deletes it. Used by one thread.
class AddressReport {
 public:
  // Call it before the start. Deletes the report that a killed process has left.
  explicit AddressReport(const broker::ConfigTexts& texts);
  ~AddressReport() { remove(); }
  AddressReport(const AddressReport&) = delete;

  // Writes one line of JSON, or nothing without the setting. The error is a sentence.
  Result<void, std::string> publish(const std::vector<const Server*>& servers) const;

 private:
  void remove() const;

  std::string path_;
};

}  // namespace barnabas::node
