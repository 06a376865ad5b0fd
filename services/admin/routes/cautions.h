// Changes that can cut off the brokers or this console. Include only in .cc files.
//
// Such changes are also steps of a planned rotation. So each function fails the job, with kRisky, only if the
// request has the parameter below.
#pragma once

#include "protocol/acl.h"
#include "services/admin/job.h"

namespace barnabas::services {

inline constexpr QueryParameter kCautious{
    "cautious", "boolean",
    "Whether a change that can cut off the brokers or the caller gets 409, with the reason."};

// Before a user's password is changed or deleted.
void caution_about_user(Job& job, const std::string& user);
// These two block.
void caution_about_new_acl(Job& job, const protocol::AclEntry& acl);
void caution_about_deleted_acls(Job& job, const protocol::AclFilter& filter);
// Before a setting of brokers is changed.
void caution_about_setting(Job& job, std::string_view name);

}  // namespace barnabas::services
