#include "services/doctor/bundle.h"

#include <re2/re2.h>

#include "client/versions.h"
#include "common/clock.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "common/strings/url_logins.h"
#include "services/admin/json.h"
#include "services/doctor/wording.h"

namespace barnabas::services::doctor {
namespace {

constexpr int kBundlePageItems = 5000, kMaxBundlePages = 40;

// Brokers hide the settings that are passwords, but not a login or a key within a URL.
std::string without_url_secrets(std::string text) {
  static const re2::RE2 kUrlQuery(R"((://[^\s?]*)\?\S*)");
  if (!text.contains("://")) return text;
  // A password may contain "?", and a query "@".
  const bool is_ambiguous = text.contains('@') && text.find('?') < text.rfind('@');
  if (is_ambiguous) return text.substr(0, text.find("://")) + "://(hidden)";
  text = without_url_logins(text);
  re2::RE2::GlobalReplace(&text, kUrlQuery, "\\1?(hidden)");
  return text;
}

bool has_bundled_text(const Json& object, std::string_view name, std::string_view text) {
  const std::string* found = json::text_member(object, name);
  return found != nullptr && *found == text;
}

void cut_bundled_evidence(Json& finding, std::string_view check, std::string_view from) {
  const std::string* evidence = json::text_member(finding, "evidence");
  if (evidence != nullptr && has_bundled_text(finding, "check", check))
    finding["evidence"] = evidence->substr(0, evidence->find(from));
}

void clean_for_bundle(Json& value) {
  if (value.is_string()) value = without_url_secrets(value.get<std::string>());
  if (value.is_object()) {
    for (const char* name : {"kind", "metadata", "cluster_id", "synonyms"}) value.erase(name);
    if (has_bundled_text(value, "name", "barnabas.remote.access.key.id")) value["value"] = nullptr;
    cut_bundled_evidence(value, "hot-partition", kBeforeKeys);
    cut_bundled_evidence(value, "invalid-records", kBeforeReason);
  }
  if (value.is_structured())
    for (Json& inner : value) clean_for_bundle(inner);
}

// Asks one source, and notes what fails. The source may be any server, so its JSON may have any shape.
class BundleReader {
 public:
  BundleReader(const BundleSource& source, std::vector<std::string>& gaps) : source_(source), gaps_(gaps) {}

  // Null if the source does not respond.
  Json own_state() {
    const auto readiness = source_.get("/readyz");
    if (!readiness) return gap("/readyz", readiness.error());
    const auto metrics = source_.get("/metrics?partitions=false");
    return {{"url", without_url_secrets(source_.url)},
            {"readiness", cleaned(json::parse_or_null(readiness->body))},
            {"metrics", metrics && metrics->status == 200
                            ? cleaned(split(metrics->body, '\n'))
                            : gap("/metrics", metrics ? concat("The status is ", metrics->status, ".")
                                                      : metrics.error())}};
  }

  Json clusters(const std::string& findings) {
    Json all = Json::object();
    try {
      Json listed = document("/v3/clusters");
      for (const Json& cluster : listed["data"]) {
        const std::string self = report::text_in(cluster.at("metadata"), "self");
        const std::string id = self.substr(self.rfind('/') + 1);
        all[id] = cluster_state(id, findings);
      }
    } catch (const std::exception&) {
      gap("/v3/clusters", "This is not the HTTP endpoint of Barnabas.");
    }
    return all;
  }

 private:
  static Json cleaned(Json value) {
    clean_for_bundle(value);
    return value;
  }

  Json gap(const std::string& path, const std::string& reason) {
    gaps_.push_back(concat(without_url_secrets(source_.url), path.substr(0, path.find('?')), ": ",
                           without_url_secrets(reason)));
    return {};
  }

  // What the cluster does not support is no gap.
  Json document(const std::string& target) {
    const auto reply = source_.get(target);
    if (reply && reply->status == 501) return {};
    auto found = report::document_at([&reply](const std::string&) { return reply; }, target);
    return found ? std::move(*found) : gap(target, found.error());
  }

  Json list(const std::string& path) {
    Json items = Json::array();
    std::string query = concat("?page_size=", kBundlePageItems);
    for (int count = 0; count < kMaxBundlePages; ++count) {
      Json page = document(path + query);
      for (Json& item : page["data"])
        if (!has_bundled_text(item, "source", "DEFAULT_CONFIG")) items.push_back(cleaned(std::move(item)));
      const std::string* next = json::text_member(page["metadata"], "next");
      if (next == nullptr) return items;
      query = next->substr(next->find('?'));
    }
    gap(path, concat("Only the first ", kMaxBundlePages * kBundlePageItems, " items were read."));
    return items;
  }

  Json cluster_state(const std::string& id, const std::string& findings) {
    const std::string own = "/barnabas/v1/clusters/" + id, v3 = "/v3/clusters/" + id;
    Json state = Json::object(), brokers = list(own + "/brokers");
    state["findings"] = cleaned(document(own + findings));
    for (Json& broker : brokers)
      broker["configs"] = list(concat(v3, "/brokers/", broker.at("broker_id").get<int>(), "/configs"));
    state["brokers"] = std::move(brokers);
    state["topic-configs"] = list(v3 + "/topics/-/configs");
    // Without a quorum, a request for the controller blocks its connection. So those come last.
    for (const char* name :
         {"features", "log-dirs", "topics", "replicas", "groups", "quotas", "reassignments"})
      state[name] = list(concat(own, "/", name));
    state["quorum"] = cleaned(document(own + "/quorum"));
    state["nodes"] = cleaned(document(own + "/nodes"));
    return state;
  }

  const BundleSource& source_;
  std::vector<std::string>& gaps_;
};

}  // namespace

Result<Bundle, std::string> make_bundle(std::span<const BundleSource> sources, const std::string& findings) {
  Bundle bundle;
  Json endpoints = Json::array(), clusters = Json::object();
  for (const BundleSource& source : sources) {
    BundleReader reader(source, bundle.gaps);
    if (!source.url.empty()) {
      Json state = reader.own_state();
      if (state.is_null()) continue;
      endpoints.push_back(std::move(state));
    }
    if (clusters.empty()) clusters = reader.clusters(findings);
  }
  if (endpoints.empty() && clusters.empty()) return unexpected(joined(bundle.gaps, " "));
  bundle.json = to_text({{"version", client::own_version()},
                         {"time_ms", SystemClock().wall_ms()},
                         {"gaps", bundle.gaps},
                         {"clusters", std::move(clusters)},
                         {"endpoints", std::move(endpoints)}});
  return bundle;
}

}  // namespace barnabas::services::doctor
