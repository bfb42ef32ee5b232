#include "server/api/eureka/reads.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <new>
#include <random>

#include "proto/model/service_name.hpp"
#include "server/api/common/client_kind.hpp"
#include "server/api/eureka/errors.hpp"
#include "server/api/eureka/negotiate.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/warning.hpp"

namespace muster::api::eureka {
namespace {

/// Without Cache-Control, a caching proxy would serve old lists.
constexpr std::string_view vary_header =
    "Vary: Accept, Accept-Encoding, X-Eureka-Accept\r\nCache-Control: no-cache\r\n";
constexpr std::size_t uncached = SIZE_MAX;
/// In registries up to this size, the loop itself searches for an id. This takes some tens of microseconds.
constexpr std::size_t searched_here_max = 5000;

/// The slot of a service view that caches this form. Clients rarely request the compact form compressed, so it has no
/// slot.
std::size_t service_slot(Form form) {
  if (!form.gzip) return form.index() / 2;
  if (form.shape == Shape::compact) return uncached;
  return form.format == Format::json ? 4 : 5;
}
static_assert(service_eureka_slots == 6);

void append_hexadecimal(std::string& out, std::uint64_t value) {
  char digits[16];
  const auto end = std::to_chars(digits, digits + sizeof digits, value, 16).ptr;
  out.append(digits, end);
}

/// The instance with the first of `ids` that exists.
core::EntryPtr find_first(const core::RegistryView& view, const std::vector<std::string>& ids) {
  for (const std::string& id : ids)
    if (core::EntryPtr found = core::find_id(view, id)) return found;
  return nullptr;
}

bool is_known(const Exchange& exchange, const std::string& tag) {
  return !tag.empty() && matches_etag(exchange.request, tag);
}

void respond_unchanged(const Exchange& exchange, const std::string& tag) {
  Response response;
  response.status = 304;
  response.header_lines = vary_header;
  response.add_header("ETag", tag);
  exchange.respond(std::move(response));
}

void respond_refilling(const Exchange& exchange) {
  Response response = error_response(
      503, "the registry has started without its data, and instances are registering again; keep your list for now",
      exchange.error_format);
  response.add_header("Retry-After", "5");
  exchange.respond(std::move(response));
}

/// py-eureka-client ignores a delta that has the same version and hash as its last one. Two nodes often have the same
/// revision, so each process starts at a random version. It stays well below 2^31, for clients with 32-bit integers.
std::uint64_t random_delta_version() {
  std::random_device random;
  return std::uniform_int_distribution<std::uint64_t>(2, 1'000'000'000)(random);
}

/// py-eureka-client gets all instances after a delta of the same revision, so they need another version.
constexpr std::uint64_t python_version_offset = 1'000'000;

DocumentPtr encode_or_null(const std::function<DocumentPtr()>& encode) {
  try {
    return encode();
  } catch (const std::bad_alloc&) {
    return nullptr;
  }
}

LiveDocument::Done document_callback(const ExchangePtr& exchange) {
  return [exchange](const DocumentPtr& read, std::chrono::milliseconds age) { respond_document(*exchange, read, age); };
}

}  // namespace

void respond_empty(Responder& responder, unsigned status, std::string_view warning) {
  Response response;
  response.status = status;
  if (status == 404) response.add_header("Cache-Control", "no-cache");
  add_warning(response, warning);
  responder.respond(std::move(response));
}

void respond_not_ready(Responder& responder, Format error_format) {
  Response response = error_response(
      503, "this node has not received the registry of the other nodes yet; use another node, or try again in a second",
      error_format);
  response.add_header("Retry-After", "1");
  responder.respond(std::move(response));
}

void respond_document(const Exchange& exchange, const DocumentPtr& document, std::chrono::milliseconds age,
                      std::string_view warning) {
  if (!document) {  // too many responses are waiting, or memory is short
    Response busy =
        error_response(503, "too many long responses are being encoded; try again in a second", exchange.error_format);
    busy.add_header("Retry-After", "1");
    return exchange.respond(std::move(busy));
  }
  if (is_known(exchange, document->tag)) return respond_unchanged(exchange, document->tag);
  Response response;
  response.content_type = media_type(document->form.format);
  response.header_lines = vary_header;
  if (document->form.gzip) response.add_header("Content-Encoding", "gzip");
  if (!document->tag.empty()) response.add_header("ETag", document->tag);
  if (age.count() > 0) response.add_header("X-Muster-Age-Ms", std::to_string(age.count()));
  add_warning(response, warning);
  Document::attach(document, response);
  exchange.respond(std::move(response));
}

void respond_instance(Responder& responder, unsigned status, const core::InstanceState& state, Form form,
                      const Presentation& presentation) {
  EntryWriter writer(presentation);
  Response response;
  response.status = status;
  response.content_type = media_type(form.format);
  response.header_lines = vary_header;
  writer.write_single(response.text, state, form.format);
  if (form.gzip && response.text.size() >= gzip_bytes_min) {
    response.text = gzip(response.text);
    response.add_header("Content-Encoding", "gzip");
  }
  responder.respond(std::move(response));
}

Reads::Reads(Registry& registry, Background& background, const Settings& settings, Clock clock)
    : registry_(registry),
      background_(background),
      settings_(settings),
      clock_(std::move(clock)),
      first_delta_version_(random_delta_version()),
      alive_(std::make_shared<bool>(true)) {
  append_hexadecimal(boot_, static_cast<std::uint64_t>(registry_.wall_ms()));
  for (const Format format : {Format::json, Format::xml}) {
    for (const Shape shape : {Shape::full, Shape::compact}) {
      for (const bool gzip : {false, true}) {
        const Form form{format, shape, gzip};
        for (Live* live : {&full_, &full_as_delta_, &full_as_python_delta_})
          (*live)[form.index()] =
              std::make_unique<LiveDocument>(LiveDocument::Kind::registry, form, background_, costs_, clock_);
        delta_[form.index()] =
            std::make_unique<LiveDocument>(LiveDocument::Kind::delta, form, background_, delta_costs_, clock_);
      }
    }
  }
}

void Reads::encode_anew() {
  registry_.drop_views();
  boot_.resize(std::min(boot_.find('+'), boot_.size()));
  append_hexadecimal(boot_.append("+"), ++presentations_);
}

Presentation Reads::presentation_now() {
  if (resting_.update()) encode_anew();
  Presentation out = settings_.presentation();
  out.resting = resting_.keys();
  out.first_delta_version = first_delta_version_;
  return out;
}

std::string Reads::tag(char kind, std::uint64_t revision, std::uint64_t more, Form form) const {
  std::string tag = "\"" + boot_ + "-" + kind;
  append_hexadecimal(tag, revision);
  tag.push_back('.');
  append_hexadecimal(tag, more);
  tag.push_back('.');
  tag.push_back(static_cast<char>('0' + form.index()));
  tag.push_back('"');
  return tag;
}

void Reads::read_live(Live& live, const ExchangePtr& exchange, Form form, LiveDocument::Source source) {
  if (is_known(*exchange, source.tag)) return respond_unchanged(*exchange, source.tag);
  live[form.index()]->read(std::move(source), document_callback(exchange));
}

/// A client that is over its rate limit gets what is encoded already. Returns false if it has got no response.
bool Reads::respond_with_last(const Live& live, const Exchange& exchange) {
  if (!exchange.request.connection->throttled) return false;
  std::chrono::milliseconds age{0};
  const DocumentPtr last = live[list_form(exchange.request).index()]->last(age);
  if (last) respond_document(exchange, last, age);
  return last != nullptr;
}

bool Reads::drop_idle() {
  const auto now = clock_();
  bool dropped = false;
  for (const Live* live : {&full_, &delta_, &full_as_delta_, &full_as_python_delta_})
    for (const auto& document : *live) dropped |= document->drop_if_idle(now);
  return dropped;
}

/// Returns whether a delta would be too short for the reader.
bool Reads::note_list_read(const Exchange& exchange) {
  return late_readers_.note_read(exchange.request, registry_.core().delta_reach(), registry_.monotonic());
}

bool Reads::needs_all_instances(const Exchange& exchange, bool python) {
  const bool late = note_list_read(exchange);
  return python ? late_readers_.is_full_list_due(exchange.request, late, registry_.core().delta_reach(),
                                                 registry_.monotonic())
                : late;
}

void Reads::registry(const ExchangePtr& exchange) {
  note_list_read(*exchange);
  if (const core::CallerPtr& caller = exchange->request.caller) earlier_readers_.gets_list(caller);
  read_full(exchange, /*as_delta=*/false, client_kind(exchange->request).py_eureka_client);
}

void Reads::read_full(const ExchangePtr& exchange, bool as_delta, bool python) {
  Live& live = !as_delta ? full_ : python ? full_as_python_delta_ : full_as_delta_;
  if (respond_with_last(live, *exchange)) return;
  Presentation presentation = presentation_now();
  if (as_delta && python) presentation.first_delta_version += python_version_offset;
  const core::RegistryViewPtr view = registry_.registry();
  const Form form = list_form(exchange->request);
  LiveDocument::Source source;
  source.tag = tag(as_delta ? 'a' : 'r', view->revision, view->size, form);
  source.work = [this, view, form] { return work_for(*view, form, costs_.too_much(form)); };
  source.encode = [view, form, presentation, tag = source.tag, as_delta] {
    return encode_registry(*view, form, presentation, tag, as_delta);
  };
  if (as_delta || !python) return read_live(live, exchange, form, std::move(source));
  // A refusal would cost py-eureka-client its list. So if the background is busy, the loop encodes what has changed.
  LiveDocument::Done done = [exchange, encode = source.encode](const DocumentPtr& read, std::chrono::milliseconds age) {
    respond_document(*exchange, read ? read : encode_or_null(encode), age);
  };
  live[form.index()]->read(std::move(source), std::move(done));
}

void Reads::delta(const ExchangePtr& exchange) {
  const core::CallerPtr& caller = exchange->request.caller;
  if (caller && earlier_readers_.must_wait(*caller)) return respond_refilling(*exchange);
  // Unlike Netflix's client, py-eureka-client does not fetch the full list when deltas are disabled.
  const bool python = client_kind(exchange->request).py_eureka_client;
  if (!settings_.delta && !python)
    return respond_error(*exchange, 403, "apps/delta is disabled on this node (eureka.delta); use apps");
  if (!settings_.delta || needs_all_instances(*exchange, python)) return read_full(exchange, /*as_delta=*/true, python);
  if (respond_with_last(delta_, *exchange)) return;
  const Form form = list_form(exchange->request);
  std::chrono::milliseconds age{0};
  if (const DocumentPtr recent = delta_[form.index()]->recent(age)) return respond_document(*exchange, recent, age);
  // A view of the delta lists all recent changes. With 100,000 of them, making it blocks the loop for milliseconds.
  if (delta_[form.index()]->join_encoding(document_callback(exchange))) return;
  const Presentation presentation = presentation_now();
  const core::DeltaViewPtr view = registry_.delta();
  LiveDocument::Source source;
  // The delta also changes when old entries leave it, without a new revision. So the tag includes the number of
  // entries.
  source.tag = tag('d', view->registry->revision, view->entries.size(), form);
  source.work = [this, view, form] { return work_for(view->entries, delta_costs_.too_much(form)); };
  source.encode = [view, form, presentation, tag = source.tag] { return encode_delta(*view, form, presentation, tag); };
  read_live(delta_, exchange, form, std::move(source));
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
  // The content alone decides whether a body is compressed. Otherwise its entity tag would change between two reads.
  if (work_for(std::span(&view, 1), gzip_bytes_min) < gzip_bytes_min) form = form.plain();
  std::string its_tag = tag('s', view->revision, view->hash.low, form);
  if (is_known(*exchange, its_tag)) return respond_unchanged(*exchange, its_tag);
  const std::size_t slot = service_slot(form);
  if (slot != uncached) {
    if (const auto kept = std::static_pointer_cast<const Document>(view->bodies.find(slot)))
      return respond_document(*exchange, kept, std::chrono::milliseconds(0));
  }
  const std::size_t work = work_for(*view, form, costs_.too_much(form));
  encode_exactly(exchange, form, work, [view, form, slot, presentation, tag = std::move(its_tag)] {
    if (slot == uncached) return encode_service(*view, form, presentation, tag);
    // Another request may have encoded and cached the same document in the meantime.
    core::Bodies::Value kept = view->bodies.find(slot);
    if (!kept) kept = view->bodies.put(slot, encode_service(*view, form, presentation, tag));
    return std::static_pointer_cast<const Document>(kept);
  });
}

void Reads::vip(const ExchangePtr& exchange) {
  read_vip(exchange, /*secure=*/false);
}

void Reads::secure_vip(const ExchangePtr& exchange) {
  read_vip(exchange, /*secure=*/true);
}

void Reads::read_vip(const ExchangePtr& exchange, bool secure) {
  const Presentation presentation = presentation_now();
  auto name = exchange->names.begin();  // a path without a name was refused
  std::vector<core::ServiceViewPtr> services = registry_.services_of_vip(*name, secure);
  while (services.empty() && name + 1 != exchange->names.end()) services = registry_.services_of_vip(*++name, secure);
  Form form = list_form(exchange->request);
  const std::size_t work = work_for(services, costs_.too_much(form));
  if (work < gzip_bytes_min) form = form.plain();
  if (services.empty())
    return respond_document(*exchange, encode_picked(core::pick_vip(services, *name, secure), form, presentation), {},
                            comma_warning("the VIP address", *name, "Request each VIP address on its own."));
  encode_exactly(exchange, form, work, [services = std::move(services), vip = *name, secure, form, presentation] {
    return encode_picked(core::pick_vip(services, vip, secure), form, presentation);
  });
}

/// Always responds with the newest state. If encoding it would block the loop for too long, the client waits for it.
void Reads::encode_exactly(const ExchangePtr& exchange, Form form, std::size_t work,
                           std::function<DocumentPtr()> encode) {
  const std::chrono::milliseconds no_age{0};
  if (costs_.estimate(form, work) <= inline_max) return respond_document(*exchange, encode(), no_age);
  auto document = std::make_shared<DocumentPtr>();
  // If encoding fails, the document stays null, and the client gets 503. In practice, memory was short.
  const bool accepted = background_.run([document, encode = std::move(encode)] { *document = encode(); },
                                        [document, exchange, alive = std::weak_ptr<bool>(alive_), no_age] {
                                          if (!alive.expired()) respond_document(*exchange, *document, no_age);
                                        });
  if (!accepted) respond_document(*exchange, nullptr, no_age);
}

void Reads::instance(const ExchangePtr& exchange) {
  read_instance(exchange, exchange->key);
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
  const auto respond = [this, exchange](const core::EntryPtr& found) {
    if (!found)
      return respond_empty(*exchange->responder, 404,
                           comma_warning("the id", exchange->names.front(), "Request each instance on its own."));
    read_instance(exchange, core::Key{*found->service, found->id});
  };
  if (view->size <= searched_here_max) return respond(find_first(*view, exchange->names));
  auto found = std::make_shared<core::EntryPtr>();
  const bool accepted = background_.run([view, exchange, found] { *found = find_first(*view, exchange->names); },
                                        [found, respond, alive = std::weak_ptr<bool>(alive_)] {
                                          if (!alive.expired()) respond(*found);
                                        });
  if (!accepted) respond_document(*exchange, nullptr, {});
}

}  // namespace muster::api::eureka
