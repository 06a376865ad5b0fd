#include "services/admin/own_list.h"

#include "services/admin/list.h"

namespace barnabas::services {

Route own_list(Route route, const Json& head, std::function<std::vector<OwnItem>()> items) {
  route.handler = [fields = std::make_shared<const Json>(head), items = std::move(items)](
                      RequestPtr request, Responder responder) {
    const auto key = [](const OwnItem& item) { return list_key(item.name, item.number); };
    responder.send(list_response(std::move(request), *fields,
                                 list_batch(items(), key, [](const OwnItem& item) { return item.json(); })));
  };
  route.query = list_parameters();
  return route;
}

}  // namespace barnabas::services
