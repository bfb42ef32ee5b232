#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/api/http/exchange.hpp"
#include "server/api/nacos/held_polls.hpp"
#include "server/api/nacos/lapsed.hpp"
#include "server/api/nacos/marks.hpp"
#include "server/api/nacos/naming.hpp"
#include "server/api/nacos/parameters.hpp"

namespace muster::api::nacos {

/// Nacos's HTTP APIs differ in their paths, their defaults and the shape of their responses.
enum class Edition : std::uint8_t { v1, v2, v3_client, v3_admin };

Response text_response(std::string text);
Response json_response(std::string text, unsigned status = 200);
/// From version 2 on, JSON has an envelope with a code.
Response result_response(Edition edition, std::string data);
/// Counts the failure.
Response failure_response(Naming& naming, Edition edition, const wire::Failure& failure);
Response cut_off_response();

/// One request, with a function for each route. The editions share them.
struct HttpCall : Exchange {
  Naming& naming;
  HeldPolls& polls;
  const Lapsed& lapsed;
  Edition edition;
  Parameters parameters;

  bool is_v3() const { return edition == Edition::v3_client || edition == Edition::v3_admin; }
  void succeed(std::string json) const { respond(result_response(edition, std::move(json))); }
  void fail(const wire::Failure& failure) const { respond(failure_response(naming, edition, failure)); }

  /// Responds with the failure, if there is one. Otherwise returns the value.
  template <class Value>
  std::optional<Value> checked(wire::OrFailure<Value> read) const {
    const wire::Failure* failure = parameters.failure() ? &*parameters.failure() : std::get_if<wire::Failure>(&read);
    if (failure == nullptr) return std::get<Value>(std::move(read));
    fail(*failure);
    return std::nullopt;
  }

  // http_writes.cpp
  void register_instance();
  void register_or_renew();
  void replace_mark();
  void patch_mark();
  void add_metadata();
  void remove_metadata();
  void cancel_instance();
  void renew_instance();
  void define_service();
  void remove_service();

  // http_health.cpp
  void set_checker();
  void set_health();

  // http_reads.cpp
  void read_instance();
  void list_instances();
  void list_all_instances();
  void list_statuses();
  void read_service();
  void read_catalog_service();
  void list_services();
  void list_catalog_services();
  void search_services();
  void report_status();

  // http_api.cpp
  void report_liveness();
  void report_readiness();
  void log_in();
  void refuse_configuration();
  void listen_to_configuration();

 private:
  std::optional<wire::ServiceName> service_to_write(Role role) const;
  std::optional<core::Register> registration(const wire::ServiceName& service, wire::Host host) const;
  Done respond_when_done() const;
  void write_marks(std::vector<core::Command> commands, std::string json = {}) const;
  void update_instance(MarkUpdate::Kind kind);
  void update_metadata(MarkUpdate::Kind kind);
  void renew(wire::Host host, bool describes);
  std::optional<core::Register> revival(const wire::ServiceName& service, const wire::Host& host) const;

  std::optional<ListQuery> list_query(wire::Names names, std::string_view clusters = {});
  bool sends_reader_away(const ListQuery& query, std::string_view push_port, const HostList& hosts) const;
  void respond_with_hosts(const ListQuery& query, const HostListPtr& hosts) const;
  ReportDone respond_with_report(bool has_envelope = true) const;
  void report_on_services(const ServiceSearch& search, Lists::ServicesPage page) const;
  /// See Lists::report_on_service(). `choices` are what `write` depends on, besides the path and the names.
  void report(const ListQuery& query, std::string_view choices,
              const std::function<wire::OrFailure<std::string>(const ServiceHosts&)>& write,
              bool has_envelope = true) const;
};

}  // namespace muster::api::nacos
