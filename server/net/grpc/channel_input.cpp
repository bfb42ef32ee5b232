#include <algorithm>
#include <string>

#include "server/net/grpc/channel.hpp"
#include "server/net/grpc/framer.hpp"

// What a channel receives: the headers and messages of calls.
namespace muster::net::grpc {
namespace {

constexpr std::size_t shown_path_bytes = 200;

bool is_grpc_type(std::string_view content_type) {
  const std::string_view type = content_type.substr(0, content_type.find(';'));
  return type == "application/grpc" || type == "application/grpc+proto";
}

}  // namespace

void Channel::begin_call(api::grpc::CallId id) {
  if (state_ != State::open) return;
  Call& call = calls_[id];
  call.id = id;
  call.deadline = around_.clock.deadline(around_.limits.header_timeout);
}

void Channel::read_header(Call& call, std::string_view name, std::string_view value) {
  ++call.headers;
  call.header_bytes += name.size() + value.size();
  if (name == ":method") call.is_post = value == "POST";
  if (name == "content-type") call.is_grpc = is_grpc_type(value);
  if (name != ":path") return;
  const std::span<const api::grpc::Procedure> known = around_.service.procedures();
  const auto found = std::find_if(known.begin(), known.end(), [&](const auto& one) { return one.path == value; });
  if (found == known.end()) {
    call.detail = value.substr(0, shown_path_bytes);
    return;
  }
  call.is_known = true;
  call.streams = found->streams;
}

void Channel::accept_call(Call& call) {
  const Limits& limits = around_.limits;
  call.deadline = never;
  if (call.headers > limits.headers || call.header_bytes > limits.header_bytes)
    return refuse(call, Status::resource_exhausted, "the headers are too many or too large", "431");
  if (!call.is_post) return refuse(call, Status::internal, "this port serves gRPC, whose method is POST", "405");
  if (!call.is_grpc)
    return refuse(call, Status::internal, "this port serves gRPC: the content type must be application/grpc", "415");
  if (!call.is_known) return refuse(call, Status::unimplemented, "there is no method " + call.detail);
  if (!client_) tell(call.id, [this] { client_ = around_.service.connect(*this); });
  if (!client_ || state_ != State::open) return;
  if (!call.streams) {
    call.stage = Call::Stage::request;
    call.deadline = around_.clock.deadline(limits.body_timeout);
    return;
  }
  call.stage = Call::Stage::streaming;
  begin_response(call);
}

void Channel::read_data(Call& call, std::string_view bytes) {
  const Limits& limits = around_.limits;
  if (call.stage == Call::Stage::headers) return;  // nghttp2 has refused them
  if (!bytes.empty()) earn_frames(frames_per_content);
  while (!bytes.empty() && call.stage != Call::Stage::finished && state_ == State::open) {
    if (call.stage == Call::Stage::handling) return refuse(call, Status::internal, "a unary call has one message");
    if (call.deadline == never) call.deadline = around_.clock.deadline(limits.body_timeout);
    const std::size_t before = call.reader.buffer_bytes();
    const MessageReader::Progress progress = call.reader.read(bytes, limits.body_bytes);
    count_buffer(before, call.reader.buffer_bytes());
    switch (progress) {
      case MessageReader::Progress::need_more:
        if (buffer_bytes_ <= buffered_messages_max * std::max(limits.body_bytes, batch_bytes)) return;
        ++around_.stats.refused_for_space;
        return abort(call, Status::resource_exhausted, "this connection sends too many large messages at once");
      case MessageReader::Progress::complete:
        deliver(call);
        break;
      case MessageReader::Progress::compressed:
        return refuse(call, Status::unimplemented, "compressed messages are not supported: turn compression off");
      case MessageReader::Progress::unknown_flag:
        return refuse(call, Status::internal, "a message must begin with a zero byte and its length");
      case MessageReader::Progress::too_large:
        return refuse(call, Status::resource_exhausted,
                      "the message is larger than http.body_bytes, " + std::to_string(limits.body_bytes) + " bytes");
    }
  }
}

void Channel::receive_late(std::string_view bytes) {
  std::vector<std::pair<api::grpc::CallId, std::string>> postponed;
  postponed_ = &postponed;
  receive(bytes);
  postponed_ = nullptr;
  for (const auto& one : postponed) {
    const Call* const call = find(one.first);
    if (!call || call->stage != Call::Stage::handling) continue;
    ++around_.stats.requests;
    tell(one.first, [this, &one] { client_->on_call(one.first, one.second); });
  }
}

void Channel::deliver(Call& call) {
  if (postponed_ && !call.streams) {
    call.stage = Call::Stage::handling;
    postponed_->emplace_back(call.id, call.reader.message());
    return drop_input(call);
  }
  ++around_.stats.requests;
  if (call.streams) {
    call.deadline = never;
    tell(call.id, [this, &call] { client_->on_message(call.id, call.reader.message()); });
  } else {
    call.stage = Call::Stage::handling;  // the deadline stays until the client has ended its side
    tell(call.id, [this, &call] { client_->on_call(call.id, call.reader.message()); });
  }
  drop_input(call);
}

void Channel::end_input(Call& call) {
  call.deadline = never;
  if (state_ != State::open || call.stage == Call::Stage::finished) return;
  if (call.stage == Call::Stage::request || call.reader.started())
    return refuse(call, Status::internal, "the call ended without a complete message");
  if (call.stage == Call::Stage::streaming) abort(call, Status::ok, {});
}

void Channel::refuse(Call& call, Status status, std::string_view detail, std::string_view http_status) {
  ++around_.stats.malformed;
  abort(call, status, detail, http_status);
}

/// Ends a call that the API has not finished.
void Channel::abort(Call& call, Status status, std::string_view detail, std::string_view http_status) {
  const Call::Stage stage = call.stage;
  if (stage == Call::Stage::finished) return;
  drop_input(call);
  conclude(call, status, detail, http_status);
  if (stage == Call::Stage::streaming) tell(0, [this, &call] { client_->on_stream_ended(call.id); });
}

void Channel::drop_input(Call& call) {
  count_buffer(call.reader.buffer_bytes(), 0);
  call.reader.next();
}

void Channel::count_buffer(std::size_t before, std::size_t after) {
  buffer_bytes_ = buffer_bytes_ - before + after;
  around_.request_bytes = around_.request_bytes - before + after;
}

void Channel::give_up_messages() {
  for (auto& [id, call] : calls_) {
    if (call.reader.buffer_bytes() == 0 || state_ != State::open) continue;
    ++around_.stats.refused_for_space;
    abort(call, Status::unavailable, "other requests use all memory of this server; send this one again");
    drop_input(call);  // the API may have finished the call before
  }
}

void Channel::remove_call(api::grpc::CallId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = found->second;
  const bool streaming = call.stage == Call::Stage::streaming;
  drop_input(call);
  while (!call.outgoing.empty()) drop_first_message(call);
  calls_.erase(found);
  deadline_ = around_.clock.deadline(around_.limits.idle_timeout);
  if (streaming && state_ == State::open) tell(0, [this, id] { client_->on_stream_ended(id); });
}

}  // namespace muster::net::grpc
