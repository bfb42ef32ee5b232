#include "client/cpp/src/registry/cache.hpp"

#include <boost/asio/post.hpp>
#include <exception>

#include "client/cpp/src/registry/complete_settings.hpp"
#include "client/cpp/src/registry/task.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::seconds writes_apart(1);    // the shortest time between two writes of one file
constexpr std::chrono::minutes failures_apart(1);  // the longest time between two attempts, after many failures

}  // namespace

void WriteSchedule::tried(Duration at, bool written) {
  at_ = at;
  failures_ = written ? 0 : failures_ + 1;
}

Duration WriteSchedule::next() const {
  return at_ ? *at_ + doubled(writes_apart, failures_ - 1, failures_apart) : Duration(0);
}

Cache::Cache(boost::asio::io_context& loop, const Settings& settings, const Environment& environment)
    : loop_(loop), settings_(settings), place_(cache_place(settings)), environment_(environment) {
  if (place_.folder.empty()) return;
  clean_cache(place_.folder);
  disk_.emplace(1);
}

boost::asio::awaitable<void> Cache::on_disk(std::function<void()> work) {
  Pause done(loop_);
  std::exception_ptr failure;
  boost::asio::post(*disk_, [&] {
    try {
      work();
    } catch (...) {
      failure = std::current_exception();
    }
    boost::asio::post(loop_, [&] { done.wake(); });
  });
  co_await done.wait(longest);
  if (failure) std::rethrow_exception(failure);
}

std::shared_ptr<const Json> Cache::read_now(const std::string& name, const std::string& kind) {
  if (!keeps(name)) return nullptr;
  std::map<std::string, std::string> damaged;
  auto document = newest(name, kind, damaged);
  for (const auto& [file, why] : damaged) ignore(file, why);
  return document;
}

boost::asio::awaitable<std::shared_ptr<const Json>> Cache::read(std::string name, std::string kind) {
  if (!keeps(name)) co_return nullptr;
  std::map<std::string, std::string> damaged;
  std::shared_ptr<const Json> document;
  std::function<void()> work = [&] { document = newest(name, kind, damaged); };
  co_await on_disk(work);
  for (const auto& [file, why] : damaged) ignore(file, why);
  co_return document;
}

std::shared_ptr<const Json> Cache::newest(const std::string& name, const std::string& kind,
                                          std::map<std::string, std::string>& damaged) const {
  for (const std::string& file : candidates(name)) {
    const auto document = read_cache_file(path(file), kind);
    if (!document) {
      damaged[file] = document.error().message;
    } else if (*document && has_configured_node(settings_, texts_of(member(**document, "nodes")))) {
      return *document;
    }
  }
  return nullptr;
}

std::vector<std::string> Cache::candidates(const std::string& name) const {
  if (!place_.is_default) return files_of_all_clusters(place_.folder, name);
  const std::string own = with_suffix(name, place_.suffix);
  if (!belongs_to_this_user(path(own))) return {};
  return {own};
}

Duration Cache::list_age_max() const {
  return place_.is_default ? Duration(std::chrono::days(1)) : Duration::max();
}

void Cache::ignore(const std::string& name, const std::string& why) {
  if (place_.is_default) return;
  ++ignored_;
  last_error_ = "ignoring the cache file " + path(name) + ": " + why + "; the next response replaces it";
  environment_.log(last_error_);
}

boost::asio::awaitable<bool> Cache::write(std::string name, std::string kind, std::string document) {
  if (!keeps(name)) co_return true;
  Result<void> written;
  std::function<void()> work = [&] { written = write_cache_file(place_.folder, name, kind, document, place_.suffix); };
  co_await on_disk(work);
  const bool first = !failing_;
  failing_ = !written;
  if (written) {
    ++writes_;
    co_return true;
  }
  if (place_.is_default) co_return false;
  ++errors_;
  last_error_ =
      "cannot write " + name + " in the cache folder " + place_.folder + ": " + written.error().message +
      "; lists are kept in memory only. Make the folder writable, free some space, or set cache_dir to another "
      "folder";
  if (first) environment_.log(last_error_);
  co_return false;
}

void Cache::add_to(Stats& stats) const {
  stats.cache_writes = writes_;
  stats.cache_errors = errors_;
  stats.cache_ignored = ignored_;
  stats.last_cache_error = last_error_;
}

}  // namespace muster::registry
