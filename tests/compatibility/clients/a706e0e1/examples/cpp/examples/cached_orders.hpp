#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "muster/cache_guard.hpp"

/// Stands for the database that all instances of the service share.
using Database = std::map<std::string, std::string>;

/// A service that keeps orders in memory. An instance that is registered as "orders-1" makes the guard with
/// `client.service("orders")->cache_guard("orders-1")`. Callers choose the instance by the id of the order:
/// `orders.call({.policy = muster::Policy::consistent_hash, .key = id})`.
class CachedOrders {
 public:
  CachedOrders(Database& database, std::shared_ptr<muster::CacheGuard> guard)
      : database_(database), guard_(std::move(guard)) {}

  std::string read(const std::string& id) {
    const auto known = cache_.find(id);
    if (known != cache_.end() && guard_->may_use(id, known->second.read_at)) return known->second.order;
    const muster::Time read_at = std::chrono::steady_clock::now();  // before the read
    std::string order = database_[id];
    cache_[id] = {order, read_at};
    return order;
  }

  /// Returns false if the caller has to repeat the request later.
  bool write(const std::string& id, const std::string& order) {
    auto write = guard_->begin_write(id);
    if (!write) return false;
    database_[id] = order;
    return write.end();
  }

 private:
  struct Cached {
    std::string order;
    muster::Time read_at;
  };

  Database& database_;
  std::shared_ptr<muster::CacheGuard> guard_;
  std::map<std::string, Cached> cache_;
};
