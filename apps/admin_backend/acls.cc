#include "apps/admin_backend/acls.h"

#include "apps/admin_backend/acl_codes.h"
#include "apps/admin_backend/errors.h"
#include "broker/configs/live_configs.h"
#include "broker/metadata_cache.h"
#include "controller/controller.h"

namespace barnabas::apps {
namespace {

using protocol::ErrorCode;

bool disabled(const broker::ClusterParts& parts) {
  return parts.configs.layers()->text("authorizer.class.name").empty();
}

std::unexpected<admin::BackendError> no_authorizer() {
  return refuse(ErrorCode::kSecurityDisabled, "No Authorizer is configured.");
}

}  // namespace

void find_acls(const broker::ClusterParts& parts, const admin::AclFilter& filter,
               admin::Answer<std::vector<admin::AclEntry>> answer) {
  if (disabled(parts)) return answer(no_authorizer());
  const auto wanted = with_codes(filter);
  if (!wanted) return answer(unexpected(wanted.error()));
  answer(with_names(controller::find_acls(*parts.metadata.get(), parts.other_entries, *wanted)));
}

void create_acls(const broker::ClusterParts& parts, const std::vector<admin::AclEntry>& entries,
                 admin::Answer<admin::Done> answer) {
  if (disabled(parts)) return answer(no_authorizer());
  auto wanted = with_codes(entries);
  if (!wanted) return answer(unexpected(std::move(wanted.error())));
  if (auto refused = first_refusal(*parts.metadata.get(), *wanted)) return answer(refuse(*refused));
  parts.controller.create_acls(
      std::move(*wanted), [answer = std::move(answer),
                           asked = entries.size()](const std::vector<controller::ApiError>& errors) mutable {
        if (errors.size() < asked) return answer(refuse(ErrorCode::kNotController));
        for (const controller::ApiError& error : errors)
          if (!error.ok()) return answer(refuse(error));
        answer(admin::Done{});
      });
}

void delete_acls(const broker::ClusterParts& parts, const admin::AclFilter& filter,
                 admin::Answer<std::vector<admin::AclEntry>> answer) {
  if (disabled(parts)) return answer(no_authorizer());
  auto wanted = with_codes(filter);
  if (!wanted) return answer(unexpected(wanted.error()));
  parts.controller.delete_acls(
      {std::move(*wanted)},
      [answer = std::move(answer)](std::vector<controller::DeletedAcls> deleted) mutable {
        if (deleted.empty()) return answer(refuse(ErrorCode::kNotController));
        if (!deleted.front().error.ok()) return answer(refuse(deleted.front().error));
        answer(with_names(std::move(deleted.front().entries)));
      });
}

}  // namespace barnabas::apps
