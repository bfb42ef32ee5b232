#pragma once

#include <string_view>

#include "server/api/http/http.hpp"
#include "server/api/nacos/held_polls.hpp"
#include "server/api/nacos/lapsed.hpp"
#include "server/api/nacos/marks.hpp"
#include "server/api/nacos/naming.hpp"

namespace muster::api::nacos {

/// Nacos's HTTP APIs for naming, and the login of all clients.
class HttpApi final : public Handler {
 public:
  explicit HttpApi(Naming& naming) : naming_(naming), polls_(naming.registry), lapsed_(naming.registry) {}

  void handle(const Request& request, Responder& responder) override;

 private:
  Naming& naming_;
  HeldPolls polls_;
  Lapsed lapsed_;
};

/// An error as plain text, which Nacos's clients put into their exceptions. See Refuse.
Response plain_text_error(unsigned status, std::string_view detail, std::string_view target = {});

}  // namespace muster::api::nacos
