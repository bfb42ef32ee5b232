#include "server/api/http/counted_api.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/api/http/problem.hpp"

namespace muster::api {
namespace {

/// A Basic challenge makes a browser ask for a password, even for the request of a script. By a common convention, a
/// script that has its own form for that sends `X-Requested-With`.
void adapt_challenge_to_scripts(std::span<const Header> request_headers, Response& response) {
  const auto marks_script = [](const Header& one) { return model::equal_ignoring_case(one.name, "X-Requested-With"); };
  const std::size_t place = response.header_lines.find(basic_challenge);
  if (place != std::string::npos && std::any_of(request_headers.begin(), request_headers.end(), marks_script))
    response.header_lines.replace(place, basic_challenge.size(), "Bearer realm=\"muster\"");
}

}  // namespace

/// The responder that an API gets for one request. It counts the response and passes it to the responder of the
/// session. While the request waits, it also passes on what the session reports.
class CountedApi::Counter final : public Responder, public LongRequest {
 public:
  explicit Counter(CountedApi& owner) : owner_(owner) {}
  ~Counter() = default;

  /// Begins the next request. Returns its number, for waits_for().
  std::uint64_t begin(const Request& request, Responder& session) {
    request_ = &request;
    request_headers_ = request.headers;
    session_ = &session;
    return ++use_;
  }
  /// Whether the request with this number has no response yet. Meanwhile this object may already serve another request.
  bool waits_for(std::uint64_t use) const { return use_ == use && session_ != nullptr; }
  void clear() { session_ = nullptr; }

  void respond(Response response) override { end(response).respond(std::move(response)); }
  std::chrono::milliseconds request_age() const override { return session_->request_age(); }

  ResponseStream* open_stream(Response head, LongRequest& request) override {
    return end(head).open_stream(std::move(head), request);
  }

  bool wait(LongRequest& request) override {
    waiting_ = &request;
    if (session_->wait(*this)) return true;
    end();
    return false;
  }

  void on_client_gone() override {
    LongRequest& request = *waiting_;
    end();
    request.on_client_gone();
  }
  void on_drain() override { waiting_->on_drain(); }

 private:
  /// Counts the response. Returns the session, which sends it.
  Responder& end(Response& response) {
    owner_.count(response.status);
    if (response.status >= 400) {
      if (response.status == 401) adapt_challenge_to_scripts(request_headers_, response);
      if (owner_.adapt_refusal_ != nullptr) owner_.adapt_refusal_(*request_, response);
    }
    response.header_lines += owner_.extra_headers_;
    return end();
  }
  /// Releases this object before the session is called, since the session may pass its next request at once.
  Responder& end() {
    owner_.release(this);
    return *std::exchange(session_, nullptr);
  }

  CountedApi& owner_;
  Responder* session_ = nullptr;
  const Request* request_ = nullptr;  ///< see set_refusal_adapter()
  std::span<const Header> request_headers_;
  LongRequest* waiting_ = nullptr;  ///< the API's object, valid while the request waits
  std::uint64_t use_ = 0;
};

CountedApi::CountedApi(Handler& api) : api_(api) {}

CountedApi::~CountedApi() = default;

void CountedApi::handle(const Request& request, Responder& responder) {
  Counter* counter = acquire();
  const std::uint64_t use = counter->begin(request, responder);
  try {
    api_.handle(request, *counter);
  } catch (...) {
    if (counter->waits_for(use)) {  // the session will respond with 500
      count(500);
      counter->clear();
      release(counter);
    }
    throw;
  }
}

CountedApi::Counter* CountedApi::acquire() {
  if (free_.empty()) {
    all_.push_back(std::make_unique<Counter>(*this));
    free_.reserve(all_.size());
    return all_.back().get();
  }
  Counter* counter = free_.back();
  free_.pop_back();
  return counter;
}

void CountedApi::release(Counter* counter) {
  free_.push_back(counter);
}

void CountedApi::count(unsigned status) {
  const std::size_t digit = status / 100;
  if (digit < counts_.size()) ++counts_[digit];
}

}  // namespace muster::api
