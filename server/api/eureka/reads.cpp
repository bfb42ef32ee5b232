#include "server/api/eureka/reads.hpp"

#include <algorithm>
#include <cstdint>
#include <random>

#include "proto/model/hex.hpp"
#include "proto/model/service_name.hpp"
#include "server/api/eureka/errors.hpp"
#include "server/api/eureka/negotiate.hpp"
#include "server/api/eureka/responses.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/warning.hpp"

namespace muster::api::eureka {
namespace {

/// A delta is always encoded from scratch, and a fleet reads it all the time.
constexpr int delta_period_factor = 25;
/// A fleet reads several windows at a time, so each is encoded less often than the whole delta.
constexpr std::chrono::milliseconds window_period{900};
/// No list has this hash code.
constexpr std::string_view wrong_hash = "REPAIR_1_";
/// When a fleet moves to this node, its handshakes need the processor more than its polls need the newest delta.
constexpr std::chrono::milliseconds delta_backoff_max{2'000};

/// An overloaded node encodes a large list less often. Another thread does that work, but under a CPU quota it uses
/// up the time that heartbeats need.
Encoding slowed_if_overloaded(Encoding encoding, const core::DeltaReach& reach) {
  const auto period = std::min<core::Monotonic>(std::chrono::seconds(4), reach.retention / 45);
  if (reach.is_overloaded)
    encoding.period_min = std::max(encoding.period_min, std::chrono::duration_cast<std::chrono::milliseconds>(period));
  return encoding;
}

/// The instances with one VIP address.
struct VipList : EncodedList {
  VipList(const Segments& segments, const std::string& name, bool secure, Form form, const Presentation& presentation,
          const VipList* last)
      : picked(segments, last != nullptr ? &last->picked : nullptr,
               [&](const core::Segment& segment) { return core::pick_vip(segment, name, secure); }) {
    core::ListView all;
    for (const auto& part : picked) all.insert(all.end(), part->begin(), part->end());
    document = encode_picked(all, form, presentation);
    bytes = document->bytes + picked.bytes() + all.size() * sizeof(core::EntryPtr);
  }

  SegmentParts<core::ListView> picked;
  DocumentPtr document;
};

/// py-eureka-client ignores a delta that has the same version and hash as its last one. Two nodes often have the same
/// revision, so each process starts at a random version. It stays well below 2^31, for clients with 32-bit integers.
std::uint64_t random_delta_version(std::mt19937_64& random) {
  return std::uniform_int_distribution<std::uint64_t>(2, 1'000'000'000)(random);
}

/// All instances may follow a delta of the same revision, so they need another version.
constexpr std::uint64_t version_offset_of_all = 1'000'000;

/// Whether the cached document is older than the reader's list, and so would bring back removed instances. No
/// client polls twice in a second, and the connection of a proxy serves many: neither may force an encoding.
bool would_undo_changes(const LiveList& cached, const ReadPlan& plan) {
  const ListResult last = cached.last();
  if (!last.list || last.age < std::chrono::seconds(1)) return false;
  const std::optional<ListedState>& listed = last.as<Document>()->listed;
  return listed && listed->revision < plan.revision_min;
}

}  // namespace

Reads::Reads(Registry& registry, Background& background, const Settings& settings)
    : registry_(registry),
      background_(background),
      cache_(registry, background),
      by_id_(segment_ids,
             [](const core::Entry& entry, const std::function<void(std::string_view)>& add) { add(entry.id); }),
      settings_(settings),
      random_(settings.seed ? *settings.seed : std::random_device()()),
      first_delta_version_(random_delta_version(random_)) {
  model::append_hex(boot_, static_cast<std::uint64_t>(registry_.wall_ms()));
}

void Reads::encode_anew() {
  registry_.drop_views();
  readers_.outdate_cursors();
  boot_.resize(std::min(boot_.find('+'), boot_.size()));
  model::append_hex(boot_.append("+"), ++presentations_);
}

Presentation Reads::presentation_now() {
  resting_.update();
  Presentation out = settings_.presentation();
  out.resting = resting_.keys();
  out.first_delta_version = first_delta_version_;
  return out;
}

std::string Reads::tag(char kind, std::uint64_t revision, std::uint64_t more, Form form) const {
  std::string tag = "\"" + boot_ + "-" + kind;
  model::append_hex(tag, revision);
  tag.push_back('.');
  model::append_hex(tag, more);
  tag.push_back('.');
  tag.push_back(static_cast<char>('0' + form.index()));
  tag.push_back('"');
  return tag;
}

std::shared_ptr<LiveList> Reads::list_of(char kind, Form form, std::string_view name) {
  return cache_.at(std::string{kind, static_cast<char>(form.index())}.append(name));
}

void Reads::respond_list(const ListRead& read, const ListResult& result) {
  const Exchange& exchange = *read.exchange;
  const DocumentPtr document = result.as<Document>();
  if (!document) return respond_busy(exchange);
  if (respond_if_known(read, document->tag)) return;
  if (read.plan.is_urgent || send_budget_.allows(document->size())) return send_list(read, document, result.age);
  const std::optional<ListedState> kept = readers_.postpone(exchange.request, read.plan);
  if (!kept) {
    const auto send = [this, read, document, made = registry_.monotonic() - result.age] {
      send_list(read, document, std::chrono::duration_cast<std::chrono::milliseconds>(registry_.monotonic() - made));
    };
    return send_budget_.wait(send, exchange.responder->request_age());
  }
  const Form form = read.plan.form;
  const std::string its_tag = tag('n', kept->revision, kept->revision, form);
  respond_document(exchange, encode_empty_delta(form, first_delta_version_ + kept->revision, kept->hash, its_tag));
}

void Reads::send_list(const ListRead& read, const DocumentPtr& document, std::chrono::milliseconds age) {
  Response response = document_response(document, age);
  send_budget_.spend(document->size());
  readers_.served(read.exchange->request, read.plan, document.get(), response);
  read.exchange->respond(std::move(response));
}

bool Reads::respond_if_known(const ListRead& read, const std::string& its_tag) {
  if (!is_known(*read.exchange, its_tag)) return false;
  Response response = unchanged_response(its_tag);
  readers_.served(read.exchange->request, read.plan, nullptr, response);
  read.exchange->respond(std::move(response));
  return true;
}

LiveList::Done Reads::list_callback(const ListRead& read) {
  return [this, read](const ListResult& result) { respond_list(read, result); };
}

/// Responds with what is encoded already, if that is at most a second old. Returns false otherwise.
bool Reads::respond_with_last(const LiveList& list, const ListRead& read) {
  const ListResult last = list.last();
  if (!last.list || last.age > std::chrono::seconds(1)) return false;
  respond_list(read, last);
  return true;
}

void Reads::registry(const ExchangePtr& exchange) {
  const ListRead read{exchange, readers_.plan(*exchange, ListReply::full_list)};
  const Form form = read.plan.form;
  const auto list = list_of('r', form);
  if (exchange->request.connection->throttled && respond_with_last(*list, read)) return;
  const core::DeltaReach reach = registry_.core().delta_reach();
  const bool needs_newest = would_undo_changes(*list, read.plan);
  if (reach.is_overloaded && !needs_newest && list->try_read_recent(list_callback(read))) return;
  const Presentation presentation = presentation_now();
  const core::RegistryViewPtr view = registry_.registry();
  const std::string its_tag = tag('r', view->revision, view->size, form);
  if (respond_if_known(read, its_tag)) return;
  const ListState state{.numbers = {presentations_, view->revision, view->size}};
  const auto prepare = [=] {
    const auto encode = [=](const ListPtr&) { return encode_registry(*view, form, presentation, its_tag); };
    // While a fleet starts, nearly every reader finds a changed segment.
    return slowed_if_overloaded(
        {.cost = cost_of_runs(view->segments, form), .encode = encode, .prefers_background = true}, reach);
  };
  // A refusal would cost py-eureka-client its list. So if the background is busy, the loop encodes what has changed.
  const auto done = [this, read, prepare](const ListResult& result) {
    ListPtr encoded;
    const bool is_encoded = result.was_refused && read.plan.kind.py_eureka_client &&
                            background_.run_on_loop([&] { encoded = prepare().encode(nullptr); });
    respond_list(read, is_encoded ? ListResult{encoded} : result);
  };
  if (needs_newest) return list->read(state, prepare, done);
  list->read_recent(state, prepare, done);
}

void Reads::delta(const ExchangePtr& exchange) {
  const ListRead read{exchange, readers_.plan(*exchange, ListReply::delta)};
  const ReadPlan& plan = read.plan;
  if (plan.reply == ListReply::refusal) return respond_refilling(*exchange);
  // Unlike Netflix's client, py-eureka-client does not fetch the full list when deltas are disabled.
  if (!settings_.delta && !plan.kind.py_eureka_client)
    return respond_error(*exchange, 403, "apps/delta is disabled on this node (eureka.delta); use apps");
  if (!settings_.delta || plan.reply == ListReply::all_instances) return read_all_as_delta(read);
  if (plan.reply == ListReply::wrong_hash)
    return respond_list(read, {encode_empty_delta(plan.form, random_delta_version(random_), wrong_hash)});
  read_delta(read);
}

void Reads::read_all_as_delta(const ListRead& read) {
  const Form form = read.plan.form;
  Presentation presentation = presentation_now();
  presentation.first_delta_version += version_offset_of_all;
  presentation.removes_first = read.plan.kind.eureka_js_client;
  const auto prepare = [&] {
    const core::DeltaViewPtr view = resting_.with_affected(registry_.delta());
    EncodingCost cost = cost_of_entries(view->entries, form);
    for (const core::SegmentPtr& segment : view->registry->segments) cost += cost_of_entries(segment->entries, form);
    return Encoding{.cost = cost,
                    .encode = [=](const ListPtr&) { return encode_delta_of_all(*view, form, presentation); },
                    .period_factor = delta_period_factor};
  };
  // If the node is too busy for it, the repair stays due.
  const auto done = [this, read](const ListResult& result) {
    if (result.list) return respond_list(read, result);
    ListRead plain = read;
    plain.plan.reply = ListReply::delta;
    read_delta(plain);
  };
  const core::DeltaReach reach = registry_.core().delta_reach();
  const ListState state{.numbers = {presentations_, reach.revision, reach.changes}};
  const auto list = list_of(presentation.removes_first ? 'A' : 'a', form);
  if (would_undo_changes(*list, read.plan)) return list->read(state, prepare, done);
  if (!list->try_read_recent(done)) list->read_recent(state, prepare, done);
}

void Reads::read_delta(const ListRead& read) {
  const Form form = read.plan.form;
  const std::optional<std::chrono::seconds> window = read.plan.window;
  const char kind = window ? 'n' : read.plan.kind.eureka_js_client ? 'D' : 'd';
  const auto list = list_of(kind, form, window ? std::to_string(window->count()) : "");
  const bool needs_newest = would_undo_changes(*list, read.plan);
  // At an overloaded node, a write comes between most reads. To encode the delta for each would keep it overloaded.
  const bool saves_work = read.exchange->request.connection->throttled || registry_.core().delta_reach().is_overloaded;
  if (!needs_newest && saves_work && respond_with_last(*list, read)) return;
  // A view of the delta lists all recent changes. With 100,000 of them, making it blocks the loop for milliseconds.
  if (!needs_newest && list->try_read_recent(list_callback(read))) return;
  Presentation presentation = presentation_now();
  presentation.removes_first = read.plan.kind.eureka_js_client;
  presentation.shrinks_removed = window.has_value();
  const core::Node& node = registry_.core();
  const std::uint64_t since = window ? node.revision_before(*window) : 0;
  const core::DeltaViewPtr whole = window ? nullptr : registry_.delta();
  // A delta also changes when old entries leave it, without a new revision. So its tag says how far it reaches.
  const std::uint64_t extent = whole ? whole->entries.size() : since;
  const std::string its_tag = tag(kind, node.revision(), extent, form);
  if (respond_if_known(read, its_tag)) return;
  const auto prepare = [&] {
    const core::DeltaViewPtr view = resting_.with_affected(whole ? whole : node.delta_since(since));
    Encoding encoding{.cost = cost_of_entries(view->entries, form),
                      .encode = [=](const ListPtr&) { return encode_delta(*view, form, presentation, its_tag); },
                      .period_factor = delta_period_factor,
                      .backoff_max = delta_backoff_max};
    if (window) encoding.period_min = window_period;
    return slowed_if_overloaded(std::move(encoding), node.delta_reach());
  };
  const ListState state{.numbers = {presentations_, node.revision(), extent}};
  if (needs_newest) return list->read(state, prepare, list_callback(read));
  list->read_recent(state, prepare, list_callback(read));
}

void Reads::service(const ExchangePtr& exchange) {
  const Presentation presentation = presentation_now();
  for (const std::string& name : exchange->names) {
    if (const core::ServiceViewPtr view = registry_.service(model::service_key(name)))
      return respond_service(exchange, view, presentation);
  }
  respond_empty(*exchange->responder, 404,
                comma_warning("the application", exchange->names.front(), "Request each application on its own."));
}

void Reads::respond_service(const ExchangePtr& exchange, const core::ServiceViewPtr& view,
                            const Presentation& presentation) {
  Form form = list_form(exchange->request);
  if (form.gzip && !is_worth_compressing(view->segments)) form = form.plain();
  const std::string its_tag = tag('s', view->revision, view->hash.low, form);
  if (is_known(*exchange, its_tag)) return exchange->respond(unchanged_response(its_tag));
  const auto prepare = [&] {
    return Encoding{cost_of_runs(view->segments, form),
                    [=](const ListPtr&) { return encode_service(*view, form, presentation, its_tag); }};
  };
  list_of('s', form, view->name)->read({view}, prepare, [exchange](const ListResult& result) {
    respond_document(*exchange, result.as<Document>());
  });
}

void Reads::read_vip(const ExchangePtr& exchange, bool secure) {
  const Presentation presentation = presentation_now();
  auto name = exchange->names.begin();  // a path without a name was refused
  std::vector<core::ServiceViewPtr> services = registry_.services_of_vip(*name, secure);
  while (services.empty() && name + 1 != exchange->names.end()) services = registry_.services_of_vip(*++name, secure);
  const ServiceFilter& readable = exchange->request.readable();
  const bool is_part = std::erase_if(services, [&](const auto& each) { return !readable.shows(each->name); }) > 0;
  Form form = list_form(exchange->request);
  if (services.empty())
    return respond_document(*exchange, encode_picked({}, form.plain(), presentation),
                            comma_warning("the VIP address", *name, "Request each VIP address on its own."));
  // A service that gains the address has a higher revision than any before, and one that loses it is missing.
  std::uint64_t revision = 0;
  for (const core::ServiceViewPtr& each : services) revision = std::max(revision, each->revision);
  const auto prepare = [&] {
    Segments segments;
    for (const core::ServiceViewPtr& each : services)
      segments.insert(segments.end(), each->segments.begin(), each->segments.end());
    return Encoding{encoding_cost(segments, std::chrono::microseconds(8)),
                    [segments, address = *name, secure, form, presentation](const ListPtr& last) {
                      return std::make_shared<const VipList>(segments, address, secure,
                                                             is_worth_compressing(segments) ? form : form.plain(),
                                                             presentation, static_cast<const VipList*>(last.get()));
                    }};
  };
  list_of(secure ? 'V' : 'v', form, list_key({*name, is_part ? readable.key() : ""}))
      ->read({.numbers = {presentations_, revision, services.size()}}, prepare, [exchange](const ListResult& result) {
        respond_document(*exchange, result.list ? result.as<VipList>()->document : nullptr);
      });
}

void Reads::read_instance(const ExchangePtr& exchange, core::Key key) {
  registry_.execute(exchange->request.caller, core::ReadInstance{std::move(key)},
                    [this, exchange](const core::Outcome& outcome) {
                      if (!outcome.state.entry)
                        return respond_empty(*exchange->responder, 404, comma_warning(exchange->key));
                      const Form form{exchange->format, Shape::full, accepts_gzip(exchange->request)};
                      respond_instance(*exchange->responder, 200, outcome.state, form, presentation_now());
                    });
}

void Reads::by_id(const ExchangePtr& exchange) {
  const core::RegistryViewPtr view = registry_.registry();
  by_id_.when_ready(view, cache_, ListPriority::whole, [this, exchange, view](bool is_ready) {
    if (!is_ready) return respond_busy(*exchange);
    for (const std::string& id : exchange->names)
      for (const core::EntryPtr& found : by_id_.find(view, view->segments, id, 1, [&](const core::Entry& entry) {
             return entry.id == id && exchange->request.readable().shows(*entry.service);
           }))
        return read_instance(exchange, found->key());
    respond_empty(*exchange->responder, 404,
                  comma_warning("the id", exchange->names.front(), "Request each instance on its own."));
  });
}

}  // namespace muster::api::eureka
