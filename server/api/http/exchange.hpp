#pragma once

#include <utility>

#include "server/api/http/http.hpp"

namespace muster::api {

/// One request with its responder. Each API extends it by what it parses from the request.
///
/// Handlers that respond later share it with their callbacks: they get a shared pointer. Heartbeats must not allocate
/// one: their handlers get a reference, which is valid only during the call.
struct Exchange {
  Request request;  ///< its views are valid as long as the responder
  Responder* responder = nullptr;

  void respond(Response response) const { responder->respond(std::move(response)); }
};

}  // namespace muster::api
