#include "services/admin/routes/own_list.h"

#include "services/admin/cluster/backend.h"
#include "services/admin/routes/list.h"

namespace barnabas::admin {

Route own_list(Route route, const Json& head, std::function<std::vector<OwnItem>()> items) {
  // A call needs a backend, although these lists ask it nothing.
  const std::shared_ptr<Backend> unused = cluster::make_backend({});
  route.handler = [unused, fields = std::make_shared<const Json>(head), items = std::move(items)](
                      RequestPtr request, Responder responder) {
    send_batch({std::move(request), std::move(responder), *unused}, *fields,
               list_batch(
                   items(), [](const OwnItem& item) { return list_key(item.name, item.number); },
                   [](const Call&, const OwnItem& item) { return item.json(); }));
  };
  route.query = list_parameters();
  return route;
}

}  // namespace barnabas::admin
