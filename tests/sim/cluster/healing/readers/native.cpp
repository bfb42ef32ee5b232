#include "tests/sim/cluster/healing/readers/native.hpp"

namespace muster::sim::healing {

void put_native(Listing& listing, const JsonValue& instance) {
  const std::string service = instance["service"].text();
  listing[service + '/' + instance["id"].text()] = {
      {service, instance["address"].text() + ':' + instance["port"].text(),
       instance["metadata"]["weight"].number(usual_weight)},
      instance["status"].text()};
}

WatchReader::WatchReader(Site& site, const std::string& address, const std::string& followed)
    : Reader(site, address, "native watch", Api::native, followed) {
  client.on_stream = [this](const Reply& part) { receive(part); };
  open();
}

void WatchReader::open() {
  unread_.clear();
  listed_.clear();
  Call call{Port::main, "GET", service.empty() ? "/v1/watch" : "/v1/watch?service=" + service};
  if (!last_id_.empty()) call.headers = {{"Last-Event-ID", last_id_}};
  client.send(std::move(call), client.on_stream);
}

void WatchReader::receive(const Reply& part) {
  if (!part.ok()) {
    client.cancel();
    return client.after(500ms, [this] { open(); });
  }
  unread_ += part.body;
  for (std::size_t end = 0; (end = unread_.find('\n')) != std::string::npos; unread_.erase(0, end + 1)) {
    const std::string_view line(unread_.data(), end);
    if (line.starts_with("event: ")) event_ = line.substr(7);
    if (line.starts_with("id: ")) last_id_ = line.substr(4);
    if (line.starts_with("data: ")) apply(Json(line.substr(6)).root());
  }
  keep(up_in(known_));
}

void WatchReader::apply(const JsonValue& data) {
  const std::string named = data["service"].text();
  if (client.site().has_story()) tell(event_ + ' ' + named + '/' + data["id"].text() + " after " + last_id_);
  if (event_ == "service") {
    listed_.insert(named);
    std::erase_if(known_, [&](const auto& item) { return item.second.target.service == named; });
    for (const JsonValue* instance : data["instances"].items()) put_native(known_, *instance);
  } else if (event_ == "change") {
    known_.erase(named + '/' + data["id"].text());
    if (data["instance"].raw != "null") put_native(known_, data["instance"]);
  } else if (event_ == "synced") {
    if (data["complete"].raw == "true")
      std::erase_if(known_, [&](const auto& item) { return !listed_.contains(item.second.target.service); });
    listed_.clear();
  }
}

void PollReader::poll() {
  Call call{Port::main, "GET", "/v1/services/" + service};
  for (const std::string& tag : tags_) call.headers.emplace_back("If-None-Match", tag);
  client.send(std::move(call), [this](const Reply& reply) {
    client.after(interval, [this] { poll(); });
    if (!reply.ok() && reply.status != 404) return;
    tags_ = reply.headers("ETag");
    const Json document(reply.body);
    Listing listing;
    for (const JsonValue* instance : document["instances"].items()) put_native(listing, *instance);
    keep(up_in(listing));
  });
}

}  // namespace muster::sim::healing
