#include "server/api/v1/list_reads.hpp"

#include <utility>

#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/lists/json_list.hpp"
#include "server/api/lists/segments.hpp"
#include "server/api/v1/list_document.hpp"
#include "server/api/v1/problems.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::string_view list_type = "application/json";
constexpr EncodingCost cost_of_row = loop_cost_max / std::int64_t{loop_instances_max};

/// The view keeps the text, since streams share it.
struct InstanceList : EncodedList {
  std::shared_ptr<const std::string> text;
  std::string etag;
};

Response not_encoded(const ListResult& result) {
  return problem_response(result.was_refused ? busy_problem() : not_encoded_problem());
}

Response no_such_service(const std::string& service) {
  Response response = problem_response(unknown_service(service));
  add_warning(response, comma_warning("the service", service, "Request each service on its own."));
  return response;
}

}  // namespace

void ListReads::wait(const ExchangePtr& exchange, std::chrono::milliseconds time, LongPoll::Attempt attempt) {
  if (!attempt(exchange, time.count() == 0)) watches_.wait(exchange, time, std::move(attempt));
}

void ListReads::services(const ExchangePtr& exchange) {
  std::optional<std::chrono::milliseconds> time;
  if (const auto problem = read_wait(exchange->target.query, time))
    return exchange->respond(problem_response(*problem));
  const ServiceFilter& readable = exchange->request.readable();
  if (!time) {
    const core::ServicesViewPtr view = readable.select(registry_.services());
    return respond(exchange, view, '"' + view->registry->hash.hex() + '"', readable);
  }
  wait(exchange, *time, [this, readable](const ExchangePtr& waiting, bool last) {
    const core::ServicesViewPtr view = readable.select(registry_.services());
    const std::string etag = '"' + view->names_hash.hex() + '"';
    if (!last && is_known(waiting->request, etag)) return false;
    respond(waiting, view, etag, readable);
    return true;
  });
}

void ListReads::service(const ExchangePtr& exchange) {
  ListQuery query;
  if (const auto problem = read_list_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  watches_.note_poll(*exchange, query.wait.value_or(std::chrono::milliseconds(0)));
  if (!query.wait) {
    const core::ServiceViewPtr view = registry_.service(exchange->key.service);
    if (!view) return exchange->respond(no_such_service(exchange->key.service));
    return respond(exchange, {view, Selector(query.filter), etag_of(*view), std::move(query.warning)});
  }
  const core::ServiceViewPtr view = registry_.service(exchange->key.service);
  if (const Selector selector(query.filter); view && selector.cost(*view) > loop_instances_max)
    return index_first(exchange, view, selector, [this, exchange, query] { wait_for_service(exchange, query); });
  wait_for_service(exchange, query);
}

void ListReads::wait_for_service(const ExchangePtr& exchange, const ListQuery& query) {
  // Responds if the client has other instances than this node, and always if `last`. A client without a tag has none.
  auto attempt = [this, tag = ContentTag(query.filter), warning = query.warning](const ExchangePtr& waiting,
                                                                                 bool last) mutable {
    const core::ServiceViewPtr view = registry_.service(waiting->key.service);
    const std::string etag = tag.of(view);
    const bool has_tag = waiting->request.has_header("If-None-Match");
    if (!last && (has_tag ? is_known(waiting->request, etag) : !view)) return false;
    if (view)
      respond(waiting, {view, tag.selector(), etag, warning, /*waits=*/true});
    else
      waiting->respond(no_such_service(waiting->key.service).add_header("ETag", "W/" + etag));
    return true;
  };
  wait(exchange, *query.wait, std::move(attempt));
}

void ListReads::respond(const ExchangePtr& exchange, const core::ServicesViewPtr& view, const std::string& etag,
                        const ServiceFilter& readable) {
  if (is_known(exchange->request, etag)) return exchange->respond(not_modified(etag));
  const bool compresses = accepts_gzip(exchange->request),
             is_tag_of_names = etag != '"' + view->registry->hash.hex() + '"';
  const auto prepare = [&] {
    return Encoding{cost_of_row * static_cast<std::int64_t>(view->size),
                    [=](const ListPtr&) { return std::make_shared<const JsonList>(encode(*view), compresses, etag); }};
  };
  cache_.at(list_key({is_tag_of_names ? "names" : "services", compresses ? "gzip" : "", readable.key()}))
      ->read({view}, prepare, [exchange](const ListResult& result) {
        exchange->respond(result.list ? json_list_response(exchange->request, result.as<JsonList>())
                                      : not_encoded(result));
      });
}

/// All filters share one index.
void ListReads::index_first(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const Selector& selector,
                            std::function<void()> then) {
  const auto index = [view, selector](const ListPtr&) {
    selector.select(*view);
    return std::make_shared<const EncodedList>();
  };
  cache_.at(list_key({"index", view->name}))
      ->read(
          {view}, [&] { return Encoding{EncodingCost::max(), index, ListPriority::filtered}; },
          [exchange, next = std::move(then)](const ListResult& result) {
            result.list ? next() : exchange->respond(not_encoded(result));
          });
}

void ListReads::respond(const ExchangePtr& exchange, const Wanted& wanted) {
  if (is_known(exchange->request, wanted.etag)) return exchange->respond(not_modified(wanted.etag));
  if (wanted.selector.cost(*wanted.view) <= loop_instances_max) return respond_with_selection(exchange, wanted);
  index_first(exchange, wanted.view, wanted.selector,
              [this, exchange, wanted] { respond_with_selection(exchange, wanted); });
}

void ListReads::respond_with_selection(const ExchangePtr& exchange, const Wanted& wanted) {
  const core::ServiceViewPtr& view = wanted.view;
  const Selection selection = wanted.selector.select(*view);
  // The size alone decides whether a list is compressed, so that all its readers share one form.
  const bool compressed = selection.size > 1 && accepts_gzip(exchange->request);
  const auto finish = [exchange, compressed,
                       warning = selection.size == 0 ? wanted.warning : std::string()](const InstanceList& list) {
    Response response = shared_response(list.etag, list.text, list_type, compressed);
    add_warning(response, warning);
    exchange->respond(std::move(response));
  };
  if (auto found = find_shared_list(*view, selection, compressed)) return finish({{}, std::move(found), wanted.etag});

  const bool is_whole = selection.size == view->size;
  const auto prepare = [&] {
    return Encoding{.cost = is_whole ? encoding_cost(view->segments, cost_of_row)
                                     : cost_of_row * static_cast<std::int64_t>(selection.size),
                    .encode =
                        [view, selection, compressed, etag = wanted.etag](const ListPtr&) {
                          return std::make_shared<const InstanceList>(
                              InstanceList{{}, shared_list(*view, selection, compressed), etag});
                        },
                    .priority = is_whole ? ListPriority::whole : ListPriority::filtered,
                    .is_kept = false};
  };
  // A reader may get the list of a later one with the same key. With a filter, that must have the same instances.
  const std::string key = list_key({view->name, wanted.selector.selects_all() ? "" : selection.hash.hex(),
                                    wanted.waits ? "wait" : "", compressed ? "gzip" : ""});
  cache_.at(key)->read(
      {view}, prepare,
      [exchange, finish, own_tag = wanted.selector.selects_all() ? "" : wanted.etag](const ListResult& result) {
        if (!result.list) return exchange->respond(not_encoded(result));
        const auto list = result.as<InstanceList>();
        finish({{}, list->text, own_tag.empty() ? list->etag : own_tag});
      });
}

}  // namespace muster::api::v1
