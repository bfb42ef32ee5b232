#include "client/cli/register/presence.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/cli/document.hpp"
#include "client/cli/duration.hpp"
#include "client/cli/failure.hpp"
#include "client/cli/register/port.hpp"
#include "client/cli/register/report.hpp"
#include "muster/admin.hpp"

namespace muster::cli {

namespace {

constexpr std::chrono::milliseconds pause_while_changing(50);
constexpr std::chrono::milliseconds pause_while_steady(250);
constexpr std::chrono::seconds pause_between_connections(1);
constexpr std::chrono::seconds pause_after_wrong_settings(1);
constexpr std::chrono::seconds pause_between_questions(2);
constexpr std::chrono::seconds patience_with_closed_port(5);
// If the port was open before the start, UP waits this long. A program that cannot bind it has usually ended by then.
constexpr std::chrono::seconds pause_for_taken_port(2);
// The drain time counts from when a node has accepted OUT_OF_SERVICE. This is the longest wait for that.
constexpr std::chrono::seconds wait_for_out_of_service(1);
constexpr std::chrono::milliseconds wait_for_first_registration(500);
constexpr std::chrono::seconds usual_lease(90);

bool accepts_on_loopback(std::uint16_t port) {
  return accepts_connection("127.0.0.1", port) || accepts_connection("::1", port);
}

/// For a single request, which must neither hold up the command nor write to its log.
Result<Admin> quiet_admin(Settings settings) {
  settings.log = [](std::string_view) {};
  settings.request_timeout = std::chrono::milliseconds(500);
  return Admin::create(std::move(settings));
}

}  // namespace

Presence::Presence(const RegisterOptions& options) : options_(options) {
  if (options.program.empty()) return;
  const std::string& address = options.instance.address;
  const auto listening = listening_addresses(options.port);
  if (listening ? listening->empty() : !accepts_on_loopback(options.port)) return;
  if (listening && !address.empty() && is_address_of_this_host(address) && !listens_on(*listening, address)) return;
  warn("port " + std::to_string(options.port) + " was already open before " + options.program.front() +
       " started; calls may reach another program");
  was_open_ = true;
  register_after_ = Clock::now() + pause_for_taken_port;
}

std::chrono::milliseconds Presence::update() {
  if (!registration_ && !leaving() && Clock::now() >= register_after_) register_at(options_.instance.address);
  if (!registration_) return pause_while_steady;
  const RegistrationInfo info = registration_->info();
  if (info.state != RegistrationState::registering && info.state != RegistrationState::registered) {
    follow_loss(info);
    return pause_while_steady;
  }
  replaced_ = false;
  lost_ = false;  // an operator has restored it
  moved_since_.reset();
  announce(info);
  if (leaving()) return pause_while_changing;
  // The address may depend on the route to the node, so it is known only once a node has responded.
  if (const auto address = normal_address(info.address)) follow_port(*address);
  return info.acknowledged == Status::starting ? pause_while_changing : pause_while_steady;
}

void Presence::register_at(const std::string& address) {
  if (!claim_.take(options_)) {
    return warn("another muster register of this host has " + options_.instance.id + " of " +
                options_.instance.service + "; this one registers when that one leaves");
  }
  register_after_ = Clock::now() + pause_after_wrong_settings;
  if (!client_) {
    Settings settings = options_.settings;
    settings.ready_timeout = std::chrono::milliseconds(0);
    settings.log = [&options = options_](std::string_view line) {
      constexpr std::string_view prefix = "muster: ";
      report_event(options, "warning", line.substr(line.starts_with(prefix) ? prefix.size() : 0));
    };
    auto client = Client::create(std::move(settings));
    // A file with a token or a certificate may appear later.
    if (!client) return warn("not registered: " + message_of(client.error()) + ". The CLI continues to try");
    client_ = *std::move(client);
  }
  NewInstance instance = options_.instance;
  instance.address = address;
  registration_.reset();
  announced_.reset();
  lost_ = false;
  doubt_after_ = Clock::now() + patience_with_closed_port;
  auto registration = client_->register_instance(instance);
  if (!registration) return warn("not registered: " + registration.error().message);
  registration_ = *std::move(registration);
}

void Presence::follow_loss(const RegistrationInfo& info) {
  const bool may_return =
      info.state == RegistrationState::replaced && info.error && info.error->kind != ErrorKind::refused;
  if (!std::exchange(may_return ? replaced_ : lost_, true)) {  // the client has said why
    report_event(options_, to_text(info.state),
                 info.id + " of " + info.service + " is not registered by this command " +
                     (may_return ? "until the id is free again" : "any more") +
                     (options_.program.empty() ? "" : "; the application keeps running"));
  }
  announced_.reset();
  if (!may_return || leaving() || Clock::now() < register_after_) return;
  register_after_ = Clock::now() + pause_between_questions;
  if (options_.program.empty() && has_moved(info)) {
    report_event(options_, "error", info.id + " of " + info.service + " has moved to another address or port");
    cancel();
    lost_ = true;
    return;
  }
  if (const auto address = normal_address(info.address)) follow_port(*address);
  registration_->set_status(registration_->info().status);  // so that the client asks for the id now
}

/// Whether a later process has been UP at another address or port for a whole lease. A one-off command leaves sooner.
bool Presence::has_moved(const RegistrationInfo& info) {
  auto admin = quiet_admin(options_.settings);
  if (!admin) return false;
  const auto response = admin->instance(info.service, info.id);
  const Document later = response ? Document::parse(response->body) : Document();
  const bool has_port = later["port"].number() == options_.port || later["secure_port"].number() == options_.port;
  if (!later["reported_status"].is("UP") || (has_port && later["address"].is(info.address))) {
    moved_since_.reset();
    return false;
  }
  const Clock::time_point since = moved_since_.value_or(Clock::now());
  moved_since_ = since;
  const std::chrono::seconds lease = options_.instance.lease_duration;
  return Clock::now() - since >= (lease.count() == 0 ? usual_lease : lease);
}

bool Presence::port_has_opened() const {
  const auto listening = listening_addresses(options_.port);
  return !was_open_ && listening && !listening->empty();
}

void Presence::follow_port(const std::string& address) {
  const bool open = port_is_open(address);
  if (!registration_) return;
  const Status status = registration_->info().status;
  if (status == Status::starting && !open && Clock::now() >= doubt_after_) {
    doubt_after_ = Clock::time_point::max();
    report_event(options_, "warning",
                 "port " + std::to_string(options_.port) + " is still not open after " +
                     duration_text(patience_with_closed_port) + "; if the application has started, check --port");
  }
  if (open && status != Status::up) registration_->up();
  if (!open && status == Status::up) registration_->set_status(Status::down);
}

bool Presence::port_is_open(const std::string& address) {
  // With a program, the address of another host is one that forwards to this host, as that of a container's host does.
  const bool here = is_address_of_this_host(address);
  const bool forwarded = !here && !options_.program.empty();
  const auto listening = here || forwarded ? listening_addresses(options_.port) : std::nullopt;
  if (!listening) {
    if (Clock::now() < connect_after_) return connected_;
    connected_ = forwarded ? accepts_on_loopback(options_.port) : accepts_connection(address, options_.port);
    connect_after_ = Clock::now() + pause_between_connections;
    return connected_;
  }
  if (listening->empty()) return false;
  if (forwarded || listens_on(*listening, address)) return true;
  try_other_address(address, *listening);
  return false;
}

/// The program listens, but not at the registered address. Moves the registration, unless the user has chosen the
/// address, or the new one would be useless to callers on other hosts.
void Presence::try_other_address(const std::string& address, const std::vector<std::string>& listening) {
  const bool may_move =
      !replaced_ && options_.instance.address.empty() && registration_->info().status == Status::starting;
  doubt_after_ = Clock::time_point::max();
  std::string names;
  for (const std::string& one : listening) {
    const std::string other = one == "0.0.0.0" ? "127.0.0.1" : one == "::" ? "::1" : one;
    if (may_move && is_address_of_this_host(other) && (is_loopback_address(address) || !is_loopback_address(other))) {
      if (Clock::now() >= register_after_) register_at(other);
      return;
    }
    names.append(names.empty() ? "" : ", ").append(one);
  }
  warn("not UP: port " + std::to_string(options_.port) + " is open only on " + names + ", but callers would use " +
       address + "; let the application listen there, or give --address");
}

/// Reports each status that a node has accepted.
void Presence::announce(const RegistrationInfo& info) {
  if (!info.acknowledged || info.acknowledged == announced_) return;
  announced_ = info.acknowledged;
  const std::string subject = info.id + " of " + info.service + " is ";
  const std::string port = "port " + std::to_string(options_.port);
  if (announced_ == Status::up) {
    report_event(options_, "up", subject + "UP at " + info.address + ", " + port);
  } else if (announced_ == Status::down) {
    report_event(options_, "down", subject + "DOWN, since " + port + " has closed");
  } else if (announced_ == Status::starting) {
    report_event(options_, "starting", subject + "STARTING until " + port + " is open");
  } else if (drain_end_) {
    drain_end_ = std::min(*drain_end_, Clock::now() + options_.settings.drain);
  }
}

void Presence::leave() {
  claim_.release();  // a successor that shares the port may take over now
  drain_end_ = Clock::now();
  if (replaced_) cancel();           // it must not return while the program stops
  if (lost_) registration_.reset();  // nor after a restore
  if (!registration_ || lost_ || !registration_->info().acknowledged || options_.settings.drain.count() == 0) return;
  registration_->set_status(Status::out_of_service);
  drain_end_ = Clock::now() + options_.settings.drain + wait_for_out_of_service;
  report_event(options_, "draining",
               options_.instance.id + " of " + options_.instance.service + " is OUT_OF_SERVICE for " +
                   drain_text(options_) + "; a second SIGTERM skips the wait");
}

/// A program can fail before a node knows of it. Without a registration, no node would record why.
void Presence::register_failed_start() {
  if (!registration_ && !was_open_) register_at(options_.instance.address);
  const auto end = Clock::now() + wait_for_first_registration;
  while (registration_ && Clock::now() < end) {
    const RegistrationInfo info = registration_->info();
    if (info.acknowledged || info.state != RegistrationState::registering) return;
    std::this_thread::sleep_for(pause_while_changing);
  }
}

bool Presence::cancel(const std::string& failure) {
  if (replaced_) {
    replaced_ = false;
    const bool cancelled = static_cast<bool>(registration_->cancel(std::chrono::milliseconds(0)));
    registration_.reset();
    return cancelled;
  }
  if (!failure.empty() && !lost_ && !leaving()) register_failed_start();
  if (!registration_ || lost_) return true;
  const auto cancelled = registration_->cancel(std::chrono::milliseconds(0), failure);  // the client says why it fails
  const RegistrationInfo info = registration_->info();
  if (!info.acknowledged) return true;
  const std::string why = failure.empty() ? "" : ", since " + failure;
  if (cancelled) report_event(options_, "cancelled", info.id + " of " + info.service + " is deregistered" + why);
  return static_cast<bool>(cancelled);
}

void Presence::warn(const std::string& text) {
  if (text != last_warning_) report_event(options_, "warning", text);
  last_warning_ = text;
}

}  // namespace muster::cli
