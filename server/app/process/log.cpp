#include "server/app/process/log.hpp"

#include <string>
#include <utility>

#include <spdlog/details/thread_pool.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>

#include "config/printable.hpp"

namespace muster::app {
namespace {

/// Size of the queue, in messages. Each slot takes about 400 bytes, used or not.
constexpr std::size_t waiting_max = 512;

/// Writes the text of a message. Any part of it may come from a stranger.
class PrintableText final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    const std::string text = config::printable({message.payload.data(), message.payload.size()});
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<PrintableText>(); }
};

}  // namespace

Log::Log(std::string_view level)
    : writer_(std::make_shared<spdlog::details::thread_pool>(waiting_max, 1)),
      logger_(std::make_shared<spdlog::async_logger>("musterd", std::make_shared<spdlog::sinks::stderr_sink_mt>(),
                                                     writer_, spdlog::async_overflow_policy::overrun_oldest)) {
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<PrintableText>('*').set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %l %*");
  logger_->set_formatter(std::move(formatter));
  set_level(level);
}

// The thread ends first, so that it never frees the logger. TSan cannot see how libspdlog hands a logger over.
Log::~Log() {
  writer_.reset();
}

void Log::set_level(std::string_view level) {
  logger_->set_level(spdlog::level::from_str(std::string(level)));
}

}  // namespace muster::app
