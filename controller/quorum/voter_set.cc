#include "controller/quorum/voter_set.h"

#include <algorithm>
#include <utility>

#include "common/strings/text.h"

namespace barnabas::controller {

bool VoterSet::contains(const ReplicaKey& key) const {
  return std::any_of(voters_.begin(), voters_.end(), [&](const Voter& voter) {
    const Uuid& known = voter.key.directory_id;
    return voter.key.id == key.id &&
           (known.is_zero() || key.directory_id.is_zero() || known == key.directory_id);
  });
}

const Voter* VoterSet::find(std::int32_t id) const {
  const auto found = std::ranges::find(voters_, id, [](const Voter& voter) { return voter.key.id; });
  return found == voters_.end() ? nullptr : &*found;
}

VoterSet VoterSet::with(Voter voter) const {
  std::vector<Voter> voters = without(voter.key.id).voters_;
  voters.push_back(std::move(voter));
  std::ranges::sort(voters, {}, [](const Voter& one) { return one.key.id; });
  return VoterSet(std::move(voters));
}

VoterSet VoterSet::without(std::int32_t id) const {
  std::vector<Voter> voters = voters_;
  std::erase_if(voters, [id](const Voter& voter) { return voter.key.id == id; });
  return VoterSet(std::move(voters));
}

std::string VoterSet::ids() const {
  std::string text;
  for (const Voter& voter : voters_) text += concat(text.empty() ? "" : ", ", voter.key.id);
  return text;
}

}  // namespace barnabas::controller
