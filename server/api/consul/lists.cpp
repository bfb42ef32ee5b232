#include "server/api/consul/lists.hpp"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "proto/consul/index.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::consul {
namespace {

/// A list of all services that takes longer than this gets a tenth of the time at most.
constexpr core::Monotonic cheap_encoding{20'000};
constexpr int time_per_encoding = 10;
/// Compressing more would keep heartbeats waiting.
constexpr std::size_t compressed_bytes_max = 4 << 20;

std::size_t bytes_of(const Answer& answer) {
  return answer.plain ? answer.plain->size() : 0;
}

}  // namespace

std::shared_ptr<Answer> Lists::find(Question question) {
  if (const auto known = answers_.find(question); known != answers_.end()) return known->second;
  if (answers_.size() >= used_ + unused_max) make_room();
  auto answer = std::make_shared<Answer>(Answer{question});
  return answers_.emplace(std::move(question), std::move(answer)).first->second;
}

void Lists::make_room() {
  std::erase_if(answers_, [](const auto& item) { return item.second.use_count() == 1; });
  used_ = answers_.size();
  bytes_ = 0;
  for (const auto& [question, answer] : answers_) answer->plain = answer->compressed = nullptr;
}

bool Lists::refresh(Answer& answer) {
  const Question& question = answer.question;
  const bool of_one = question.is_of_one_service();
  const core::ServiceViewPtr service = of_one ? aliases_.service(question.name) : nullptr;
  const std::uint64_t revision = !of_one ? registry_.core().revision() : service ? service->revision + 1 : 0;
  if (answer.plain && answer.revision == revision) return true;
  const core::Monotonic began = registry_.monotonic();
  if (answer.plain && began < answer.kept_until) return false;
  const ListEncoder encoder(registry_, settings_, question);
  auto [text, definitions] = of_one ? encoder.of_service(service.get()) : encoder.of_all(slots_);
  answer.revision = revision;
  answer.body_hash = XXH3_64bits(text.data(), text.size());
  const std::uint64_t hash = answer.body_hash + definitions;
  if (const core::Monotonic cost = registry_.monotonic() - began; !of_one && cost > cheap_encoding)
    answer.kept_until = began + cost * time_per_encoding;
  if (answer.plain && hash == answer.hash) return true;
  if (hash != answer.hash) {
    answer.has_collided = wire::Index::collide(std::exchange(answer.hash, hash), hash);
    answer.counter = std::max(answer.counter + 1, wire::index_seconds(registry_.wall_ms()));
  }
  if (bytes_ - bytes_of(answer) + text.size() > bytes_max) make_room();
  bytes_ += text.size() - bytes_of(answer);
  answer.plain = std::make_shared<const std::string>(std::move(text));
  answer.compressed = nullptr;
  return true;
}

Response Lists::response(Answer& answer, bool accepts_gzip) {
  Response out;
  out.content_type = json_type;
  const std::size_t size = answer.plain->size();
  const bool compresses = accepts_gzip && size >= gzip_bytes_min && size <= compressed_bytes_max;
  if (compresses && !answer.compressed) answer.compressed = std::make_shared<const std::string>(gzip(*answer.plain));
  const auto& body = compresses ? answer.compressed : answer.plain;
  out.header_lines = compresses ? "Vary: Accept-Encoding\r\nContent-Encoding: gzip\r\n" : "Vary: Accept-Encoding\r\n";
  out.shared.push_back({body, *body});
  return out;
}

}  // namespace muster::api::consul
