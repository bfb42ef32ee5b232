#include "server/api/v1/list_reads.hpp"

#include <utility>

#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/v1/list_document.hpp"
#include "server/api/v1/problems.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::string_view list_type = "application/json";
/// With more services, their list has about gzip_bytes_min.
constexpr std::size_t plain_services_max = 16;
/// To encode this many instances costs about as much as to send them.
constexpr std::size_t cheap_instances_max = 8;

std::shared_ptr<const std::string> shared_services(const core::ServicesView& view, const core::Bodies& bodies,
                                                   bool compressed) {
  const std::size_t slot = compressed ? 1 : 0;
  core::Bodies::Value found = bodies.find(slot);
  if (!found) {
    std::string text = compressed ? gzip(*shared_services(view, bodies, false)) : encode(view);
    found = bodies.put(slot, std::make_shared<const std::string>(std::move(text)));
  }
  return std::static_pointer_cast<const std::string>(found);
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
  if (!time) {
    const core::ServicesViewPtr view = registry_.services();
    return respond(exchange, view, '"' + view->registry->hash.hex() + '"');
  }
  wait(exchange, *time, [this](const ExchangePtr& waiting, bool last) {
    const core::ServicesViewPtr view = registry_.services();
    const std::string etag = '"' + view->names_hash.hex() + '"';
    if (!last && is_known(waiting->request, etag)) return false;
    respond(waiting, view, etag);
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
  // Responds if the client has other instances than this node, and always if `last`. A client without a tag has none.
  auto attempt = [this, tag = ContentTag(query.filter), warning = std::move(query.warning)](const ExchangePtr& waiting,
                                                                                            bool last) mutable {
    const core::ServiceViewPtr view = registry_.service(waiting->key.service);
    const std::string etag = tag.of(view);
    const bool has_tag = waiting->request.has_header("If-None-Match");
    if (!last && (has_tag ? is_known(waiting->request, etag) : !view)) return false;
    if (view)
      respond(waiting, {view, tag.selector(), etag, warning});
    else
      waiting->respond(no_such_service(waiting->key.service).add_header("ETag", "W/" + etag));
    return true;
  };
  wait(exchange, *query.wait, std::move(attempt));
}

void ListReads::respond(const ExchangePtr& exchange, const core::ServicesViewPtr& view, const std::string& etag) {
  if (is_known(exchange->request, etag)) return exchange->respond(not_modified(etag));
  if (!services_ || services_->view.lock() != view) {
    services_ = std::make_shared<EncodedServices>();
    services_->view = view;
  }
  const bool compressed = view->size > plain_services_max && accepts_gzip(exchange->request);
  const auto job = [view, encoded = services_, compressed] {
    return shared_services(*view, encoded->bodies, compressed);
  };
  const auto finish = [=](const Text& text) { exchange->respond(shared_response(etag, text, list_type, compressed)); };
  if (view->size <= loop_instances_max || services_->bodies.find(compressed ? 1 : 0)) return finish(job());
  run_once({{view.get(), {}, compressed ? Work::compressed : Work::plain}, /*filtered=*/false, job},
           {exchange, finish});
}

void ListReads::respond(const ExchangePtr& exchange, const Wanted& wanted) {
  if (is_known(exchange->request, wanted.etag)) return exchange->respond(not_modified(wanted.etag));
  const core::ServiceViewPtr& view = wanted.view;
  if (wanted.selector.cost(*view) > loop_instances_max) {
    const auto index = [wanted] {
      wanted.selector.select(*wanted.view);
      return std::make_shared<const std::string>();
    };
    const auto again = [this, exchange, wanted](const Text&) { respond(exchange, wanted); };
    return run_once({{view.get(), {}, Work::index}, /*filtered=*/true, index}, {exchange, again});
  }
  const Selection selection = wanted.selector.select(*view);
  // The size alone decides whether a list is compressed, so that all its readers share one form.
  const bool compressed = selection.size > 1 && accepts_gzip(exchange->request);
  const auto finish = [exchange, compressed, etag = wanted.etag,
                       warning = selection.size == 0 ? wanted.warning : std::string()](const Text& text) {
    Response response = shared_response(etag, text, list_type, compressed);
    add_warning(response, warning);
    exchange->respond(std::move(response));
  };
  if (const Text found = find_shared_list(*view, selection, compressed)) return finish(found);
  if (selection.size <= loop_instances_max && (selection.size == view->size || may_encode_now(selection.size)))
    return finish(shared_list(*view, selection, compressed));
  const JobKey key{view.get(), selection.hash.hex(), compressed ? Work::compressed : Work::plain};
  const auto job = [view, selection, compressed] { return shared_list(*view, selection, compressed); };
  run_once({key, /*filtered=*/selection.size < view->size, job}, {exchange, finish});
}

/// Whether the loop has time for a filtered list. Clients can ask for any number of different ones.
bool ListReads::may_encode_now(std::size_t instances) {
  if (instances <= cheap_instances_max) return true;
  if (const core::Monotonic now = registry_.monotonic(); now - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = now;
    filtered_ = 0;
  }
  filtered_ += instances;
  return filtered_ <= filtered_per_second_max;
}

/// Runs `job` in the background, unless one with this key is there already. Then gives its result to the reader.
void ListReads::run_once(Job job, Reader reader) {
  std::vector<Reader>& readers = jobs_[job.key];
  readers.push_back(std::move(reader));
  if (readers.size() > 1) return;
  if (!job.filtered || filtered_jobs_ < filtered_jobs_max) return start(std::move(job));
  if (filtered_queue_.size() >= filtered_queue_max) return refuse(job.key);
  filtered_queue_.push_back(std::move(job));
}

void ListReads::start(Job job) {
  const auto result = std::make_shared<Text>();
  // `done` owns the job, and so the view: no other view can get its address while the key is in use.
  const auto kept = std::make_shared<const Job>(std::move(job));
  const auto done = [this, result, kept] {
    const auto ended = jobs_.extract(kept->key);
    if (kept->filtered) --filtered_jobs_;
    while (filtered_jobs_ < filtered_jobs_max && !filtered_queue_.empty()) {
      Job next = std::move(filtered_queue_.front());
      filtered_queue_.pop_front();
      start(std::move(next));
    }
    for (const Reader& each : ended.mapped()) {
      if (*result)
        each.finish(*result);
      else
        each.exchange->respond(problem_response(not_encoded_problem()));
    }
  };
  if (kept->filtered) ++filtered_jobs_;
  if (background_.run([result, kept] { *result = kept->encode(); }, done)) return;
  if (kept->filtered) --filtered_jobs_;
  refuse(kept->key);
}

void ListReads::refuse(const JobKey& key) {
  const auto refused = jobs_.extract(key);
  for (const Reader& each : refused.mapped()) each.exchange->respond(problem_response(busy_problem()));
}

}  // namespace muster::api::v1
