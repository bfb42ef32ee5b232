#include "config/reload.hpp"

#include <algorithm>

namespace muster::config {

Reloaded reload(const Loaded& running, const Loaded& read) {
  Reloaded out;
  out.effective = read;
  for (const Key& key : read.keys) {
    const Value before = key.read(running.settings);
    const Value after = key.read(read.settings);
    if (before == after) continue;
    const Change change{&key, shown(key, before), shown(key, after)};
    if (key.reload == Reload::yes) {
      out.applied.push_back(change);
      continue;
    }
    key.write(out.effective.settings, before);
    out.effective.sources.find(key.name)->second = running.sources.find(key.name)->second;
    out.needs_restart.push_back(change);
  }
  return out;
}

std::variant<Loaded, Problems> unless_emptied(const Loaded& running, std::variant<Loaded, Problems> read) {
  const Loaded* const loaded = std::get_if<Loaded>(&read);
  const auto is_from_file = [](const auto& item) { return item.second.kind == Source::Kind::file; };
  if (loaded == nullptr || loaded->empty_file.empty() || std::ranges::none_of(running.sources, is_from_file))
    return read;
  return Problems{loaded->empty_file +
                  ": is empty, as after a failed copy. To use the defaults, leave a comment in it"};
}

}  // namespace muster::config
