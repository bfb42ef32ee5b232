#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "server/api/common/registry.hpp"

namespace muster::api {

/// Collects the outcomes of the commands of one request. A command that fails does not stop the others.
class CommandBatch {
 public:
  /// Gets one outcome for each command, in their order.
  using Done = std::function<void(const std::vector<core::Outcome>&)>;

  /// Returns the callback for one command. It may outlive this object.
  std::function<void(core::Outcome)> one_more() {
    ++state_->open;
    state_->outcomes.emplace_back();
    return [state = state_, at = state_->outcomes.size() - 1](core::Outcome outcome) {
      state->outcomes[at] = std::move(outcome);
      state->finish_one();
    };
  }
  /// No command follows. `done` is called now, or with the last outcome.
  void close(Done done) {
    state_->done = std::move(done);
    state_->finish_one();
  }

 private:
  struct State {
    Done done;
    std::vector<core::Outcome> outcomes = {};
    std::size_t open = 1;

    void finish_one() {
      if (--open == 0 && done) done(outcomes);
    }
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

inline void execute_all(Registry& registry, const core::CallerPtr& caller, std::vector<core::Command> commands,
                        CommandBatch::Done done = {}) {
  CommandBatch batch;
  for (core::Command& command : commands) registry.execute(caller, std::move(command), batch.one_more());
  batch.close(std::move(done));
}

}  // namespace muster::api
