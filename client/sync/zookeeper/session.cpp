#include "client/sync/zookeeper/session.hpp"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

namespace muster::sync::zookeeper {
namespace {

/// The result points into `acl`.
std::vector<ACL> acl_entries(std::vector<Permission>& acl) {
  std::vector<ACL> entries;
  entries.reserve(acl.size());
  for (auto& entry : acl) entries.push_back({entry.allowed, {entry.scheme.data(), entry.id.data()}});
  return entries;
}

}  // namespace

std::vector<Permission> acl_of_copies(const Target& target) {
  std::vector<Permission> acl{{target.user.empty() ? ZOO_PERM_ALL : ZOO_PERM_READ, "world", "anyone"}};
  if (!target.user.empty()) acl.push_back({ZOO_PERM_ALL, "auth", ""});
  return acl;
}

std::vector<Permission> acl_of_hand_over(const Target& target) {
  auto acl = acl_of_copies(target);
  for (Permission& entry : acl) entry.allowed &= ~ZOO_PERM_ADMIN;
  return acl;
}

bool is_hand_over(const std::vector<Permission>& acl) {
  return std::ranges::none_of(acl, [](const Permission& entry) { return (entry.allowed & ZOO_PERM_ADMIN) != 0; });
}

std::string describe(int code) {
  switch (code) {
    case ZCONNECTIONLOSS:
      return "the connection was refused or closed";
    case ZOPERATIONTIMEOUT:
      return "the server does not respond";
    case ZNOAUTH:
      return "the ACL does not allow it; check --user and the password, which work with digest, not with SASL";
    case ZAUTHFAILED:
      return "the server refused the login";
    case ZSESSIONCLOSEDREQUIRESASLAUTH:
      return "the server requires a login; --user works with digest, not with SASL";
    case ZINVALIDSTATE:
      return "the session has ended";
    default:
      return std::string(zerror(code)) + " (code " + std::to_string(code) + ")";
  }
}

Result<std::vector<std::string>> resolve(const std::vector<Target::Server>& servers) {
  std::vector<std::string> addresses;
  std::string failure;
  for (const auto& server : servers) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int code = getaddrinfo(server.host.c_str(), nullptr, &wanted, &found); code != 0) {
      failure = "cannot resolve " + server.host + ": " + gai_strerror(code);
      continue;
    }
    for (const auto* one = found; one != nullptr; one = one->ai_next) {
      std::array<char, NI_MAXHOST> host{};
      if (getnameinfo(one->ai_addr, one->ai_addrlen, host.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0) {
        // The library splits at the last colon, and knows no brackets.
        addresses.push_back(std::string(host.data()) + ":" + std::to_string(server.port));
      }
    }
    freeaddrinfo(found);
  }
  if (addresses.empty()) return Error(ErrorKind::unavailable, failure);
  return addresses;
}

Result<std::unique_ptr<Session>> Session::open(std::vector<std::string> addresses, std::chrono::seconds timeout,
                                               const Target& target, Watcher watcher, const clientid_t& id) {
  // After a failure, the library moves on by two addresses. Of an even number, it would try half, without a pause.
  if (addresses.size() % 2 == 0) addresses.push_back(addresses.front());
  std::string hosts;
  for (const auto& address : addresses) hosts += (hosts.empty() ? "" : ",") + address;

  auto session = std::make_unique<Session>();
  session->watcher_ = std::move(watcher);
  const watcher_fn on_event = [](zhandle_t*, int event, int state, const char* path, void* context) {
    auto* self = static_cast<Session*>(context);
    self->post([self, event, state, node = std::string(path == nullptr ? "" : path)] {
      if (self->watcher_) self->watcher_(event, state, node);
    });
  };
  // The library would log each failed attempt to connect. Some of its lines ignore the handle's callback.
  static std::once_flag quiet;
  // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): the level 0 turns the log off, but has no name
  std::call_once(quiet, [] { zoo_set_debug_level(ZooLogLevel{}); });
  const auto timeout_ms = static_cast<int>(std::chrono::milliseconds(timeout).count());
  session->handle_ = zookeeper_init(hosts.c_str(), on_event, timeout_ms, &id, session.get(), ZOO_NO_LOG_CLIENTENV);
  if (session->handle_ == nullptr) {
    const std::error_code cause(errno, std::generic_category());
    return Error(ErrorKind::unavailable, "cannot connect to " + hosts + ": " + cause.message());
  }
  zoo_set_servers_resolution_delay(session->handle_, -1);  // Otherwise it resolves them for each packet.
  if (!target.user.empty()) {
    const auto login = target.user + ":" + target.password;
    const int code =
        zoo_add_auth(session->handle_, "digest", login.data(), static_cast<int>(login.size()), nullptr, nullptr);
    if (code != ZOK) return Error(ErrorKind::unavailable, hosts + ": " + describe(ZCONNECTIONLOSS));
  }
  return session;
}

Session::~Session() {
  zookeeper_close(handle_);
}

void Session::catch_up(Then then) {
  const string_completion_t done = [](int code, const char*, const void* call) { complete(call, {.code = code}); };
  send(std::move(then), [&](const void* call) { return zoo_async(handle_, "/", done, call); });
}

void Session::exists(const std::string& path, Then then) {
  const stat_completion_t done = [](int code, const Stat*, const void* call) { complete(call, {.code = code}); };
  send(std::move(then),
       [&](const void* call) { return zoo_aexists(handle_, path.c_str(), watcher_ ? 1 : 0, done, call); });
}

void Session::get(const std::string& path, Then then) {
  const data_completion_t done = [](int code, const char* value, int size, const Stat* stat, const void* call) {
    Reply reply{.code = code};
    if (code == ZOK) {
      if (size > 0) reply.value.assign(value, static_cast<std::size_t>(size));
      reply.version = stat->version;
      reply.acl_version = stat->aversion;
      reply.created_ms = stat->ctime;
      reply.changed_zxid = std::max(stat->mzxid, stat->pzxid);
      reply.owner = stat->ephemeralOwner;
    }
    complete(call, std::move(reply));
  };
  send(std::move(then),
       [&](const void* call) { return zoo_aget(handle_, path.c_str(), watcher_ ? 1 : 0, done, call); });
}

void Session::children(const std::string& path, Then then) {
  const strings_completion_t done = [](int code, const String_vector* names, const void* call) {
    Reply reply{.code = code};
    if (code == ZOK) reply.children.assign(names->data, names->data + names->count);
    complete(call, std::move(reply));
  };
  send(std::move(then),
       [&](const void* call) { return zoo_aget_children(handle_, path.c_str(), watcher_ ? 1 : 0, done, call); });
}

void Session::acl(const std::string& path, Then then) {
  const acl_completion_t done = [](int code, ACL_vector* entries, Stat*, const void* call) {
    Reply reply{.code = code};
    for (int at = 0; code == ZOK && at < entries->count; ++at) {
      const auto& entry = entries->data[at];
      reply.acl.push_back({entry.perms, entry.id.scheme, entry.id.id});
    }
    complete(call, std::move(reply));
  };
  send(std::move(then), [&](const void* call) { return zoo_aget_acl(handle_, path.c_str(), done, call); });
}

void Session::create(const std::string& path, const std::string& value, std::vector<Permission> acl, int mode,
                     Then then) {
  std::vector<ACL> entries = acl_entries(acl);
  const ACL_vector all{static_cast<std::int32_t>(entries.size()), entries.data()};
  const string_completion_t done = [](int code, const char*, const void* call) { complete(call, {.code = code}); };
  send(std::move(then), [&](const void* call) {
    return zoo_acreate(handle_, path.c_str(), value.data(), static_cast<int>(value.size()), &all, mode, done, call);
  });
}

void Session::set(const std::string& path, const std::string& value, std::int32_t version, Then then) {
  const stat_completion_t done = [](int code, const Stat*, const void* call) { complete(call, {.code = code}); };
  send(std::move(then), [&](const void* call) {
    return zoo_aset(handle_, path.c_str(), value.data(), static_cast<int>(value.size()), version, done, call);
  });
}

void Session::set_acl(const std::string& path, std::vector<Permission> acl, Then then) {
  constexpr int any_version = -1;
  std::vector<ACL> entries = acl_entries(acl);
  ACL_vector all{static_cast<std::int32_t>(entries.size()), entries.data()};
  const void_completion_t done = [](int code, const void* call) { complete(call, {.code = code}); };
  send(std::move(then),
       [&](const void* call) { return zoo_aset_acl(handle_, path.c_str(), any_version, &all, done, call); });
}

void Session::remove(const std::string& path, std::int32_t version, Then then) {
  const void_completion_t done = [](int code, const void* call) { complete(call, {.code = code}); };
  send(std::move(then), [&](const void* call) { return zoo_adelete(handle_, path.c_str(), version, done, call); });
}

void Session::recreate(const std::string& path, const std::string& value, std::int32_t version,
                       std::vector<Permission> acl, Then then) {
  std::vector<ACL> entries = acl_entries(acl);
  const ACL_vector all{static_cast<std::int32_t>(entries.size()), entries.data()};
  std::array<zoo_op_t, 2> steps{};
  zoo_delete_op_init(&steps.front(), path.c_str(), version);
  zoo_create_op_init(&steps.back(), path.c_str(), value.data(), static_cast<int>(value.size()), &all, ZOO_EPHEMERAL,
                     nullptr, 0);
  transact(steps, std::move(then));
}

void Session::try_to_create(const std::string& path, std::vector<Permission> acl, Then then) {
  std::vector<ACL> entries = acl_entries(acl);
  const ACL_vector all{static_cast<std::int32_t>(entries.size()), entries.data()};
  std::array<zoo_op_t, 2> steps{};
  zoo_create_op_init(&steps.front(), path.c_str(), "", 0, &all, ZOO_EPHEMERAL, nullptr, 0);
  zoo_check_op_init(&steps.back(), path.c_str(), /*version=*/1);  // That of a new node is 0.
  transact(steps, std::move(then));
}

void Session::transact(const std::array<zoo_op_t, 2>& steps, Then then) {
  const void_completion_t done = [](int code, const void* call) { complete(call, {.code = code}); };
  send(std::move(then), [&](const void* call) {
    auto& results = static_cast<const Call*>(call)->results;
    return zoo_amulti(handle_, static_cast<int>(steps.size()), steps.data(), results.data(), done, call);
  });
}

bool Session::poll(Clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  if (!posted_.wait_until(lock, deadline, [this] { return !due_.empty(); })) return false;
  const auto callback = std::move(due_.front());
  due_.pop_front();
  lock.unlock();
  callback();
  return true;
}

void Session::forget() {
  for (auto& call : calls_) call.then = nullptr;
}

void Session::send(Then then, const std::function<int(const void*)>& request) {
  const auto call = calls_.insert(calls_.end(), Call{.session = this, .then = std::move(then)});
  call->place = call;
  if (const int code = request(&*call); code != ZOK) complete(&*call, {.code = code});
}

void Session::complete(const void* call, Reply reply) {
  const auto* own = static_cast<const Call*>(call);
  own->session->post([own, result = std::move(reply)] {
    const auto then = std::move(own->place->then);
    own->session->calls_.erase(own->place);
    if (then) then(result);
  });
}

void Session::post(std::function<void()> callback) {
  const std::lock_guard lock(mutex_);
  due_.push_back(std::move(callback));
  posted_.notify_one();
}

}  // namespace muster::sync::zookeeper
