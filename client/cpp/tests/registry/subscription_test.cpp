// Goal: a callback gets the first list and each different one, and can neither stop nor block the client.
// Method: the public API, and a node whose list the test sets.
#include <atomic>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>
#include <condition_variable>
#include <deque>
#include <future>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "client/cpp/tests/registry/offline.hpp"

namespace muster {

namespace {

/// Lists one instance with the port `listed_port`, and with a field that differs in each response.
class ListingNode {
 public:
  ListingNode() : thread_([this] { serve(); }) {}
  ListingNode(const ListingNode&) = delete;
  ListingNode& operator=(const ListingNode&) = delete;
  ~ListingNode() {
    stopped_ = true;
    boost::system::error_code ignored;
    Tcp::socket last(loop_);
    last.connect(address_, ignored);
    last.close(ignored);
    thread_.join();
  }

  Settings settings() const {
    Settings made = without_registry(ClosedPort());
    made.nodes = {"http://127.0.0.1:" + std::to_string(address_.port())};
    made.watch = false;
    made.poll = std::chrono::milliseconds(2);
    return made;
  }

  std::atomic<int> listed_port = 1;

 private:
  using Tcp = boost::asio::ip::tcp;

  void serve() {
    for (int count = 0; !stopped_; ++count) {
      boost::system::error_code error;
      Tcp::socket socket = acceptor_.accept(error);
      std::string request;
      boost::asio::read_until(socket, boost::asio::dynamic_buffer(request), "\r\n\r\n", error);
      const std::string body = R"({"instances": [{"id": "a", "status": "UP", "port": )" + std::to_string(listed_port) +
                               R"(, "unseen": )" + std::to_string(count) + "}]}";
      const std::string head = "HTTP/1.0 200 OK\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n";
      boost::asio::write(socket, boost::asio::buffer(head + body), error);
    }
  }

  boost::asio::io_context loop_;
  Tcp::acceptor acceptor_{loop_, Tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)};
  const Tcp::endpoint address_ = acceptor_.local_endpoint();
  std::atomic<bool> stopped_ = false;
  std::thread thread_;
};

template <class T>
class Mailbox {
 public:
  void put(T value) {
    const std::lock_guard lock(mutex_);
    values_.push_back(std::move(value));
    filled_.notify_all();
  }
  T take() {
    std::unique_lock lock(mutex_);
    filled_.wait(lock, [this] { return !values_.empty(); });
    T value = std::move(values_.front());
    values_.pop_front();
    return value;
  }

 private:
  std::mutex mutex_;
  std::condition_variable filled_;
  std::deque<T> values_;
};

/// Waits until the client has a response to a request that it sent from now on.
void await_new_poll(const Client& client) {
  const auto polls = client.stats().polls;
  while (client.stats().polls < polls + 3) std::this_thread::yield();
}

}  // namespace

TEST_CASE("a subscription gets the first list, and then only those that differ") {
  ListingNode node;
  Mailbox<int> ports;
  auto client = *Client::create(node.settings());
  const auto subscription =
      client.service("orders")->on_change([&](const List& list) { ports.put(list.endpoints().at(0).port); });
  CHECK(ports.take() == 1);
  await_new_poll(client);
  node.listed_port = 2;
  CHECK(ports.take() == 2);
}

TEST_CASE("a slow callback does not hold up the client, and skips to the newest list") {
  ListingNode node;
  Mailbox<int> ports;
  std::promise<void> go_on;
  auto client = *Client::create(node.settings());
  const auto subscription = client.service("orders")->on_change([&, go = go_on.get_future().share()](const List& list) {
    ports.put(list.endpoints().at(0).port);
    go.wait();
  });
  CHECK(ports.take() == 1);
  for (const int port : {2, 3}) {
    node.listed_port = port;
    await_new_poll(client);
  }
  go_on.set_value();
  CHECK(ports.take() == 3);
}

TEST_CASE("an exception in a callback is logged, and the subscription continues") {
  ListingNode node;
  Mailbox<std::string> log;
  Settings settings = node.settings();
  settings.log = [&](std::string_view line) {
    if (line.find("callback") != std::string_view::npos) log.put(std::string(line));
  };
  auto client = *Client::create(settings);
  const auto subscription = client.service("orders")->on_change(
      [](const List& list) { throw std::runtime_error("port " + std::to_string(list.endpoints().at(0).port)); });
  CHECK(log.take() == "muster: the callback for changes of orders failed: port 1");
  node.listed_port = 2;
  CHECK(log.take() == "muster: the callback for changes of orders failed: port 2");
}

TEST_CASE("a callback can end its own subscription") {
  const ListingNode node;
  Mailbox<Subscription> own;
  const auto thread_ended = std::make_shared<std::promise<void>>();
  const std::future<void> ended = thread_ended->get_future();
  auto client = *Client::create(node.settings());
  own.put(*client.service("orders")->on_change([&](const List&) {
    own.take().end();
    // The deleter runs when this thread ends. With set_value_at_thread_exit(), TSan would report a false race.
    thread_local const std::shared_ptr<void> at_exit(nullptr, [thread_ended](void*) { thread_ended->set_value(); });
  }));
  CHECK(ended.wait_for(std::chrono::seconds(60)) == std::future_status::ready);
}

TEST_CASE("subscriptions need a callback, an open client and room, and get nothing without a list") {
  const ClosedPort port;
  std::atomic<int> calls = 0;
  const auto count = [&](const List&) { ++calls; };
  auto client = *Client::create(without_registry(port));
  const Service orders = *client.service("orders");
  CHECK(orders.on_change({}).error().kind == ErrorKind::invalid);
  std::vector<Subscription> all(64);
  for (Subscription& one : all) one = *orders.on_change(count);
  CHECK(orders.on_change(count).error().kind == ErrorKind::limit);
  all.back().end();
  CHECK(orders.on_change(count));
  REQUIRE(orders.find());
  REQUIRE(client.close());
  CHECK(orders.on_change(count).error().kind == ErrorKind::closed);
  all.clear();
  CHECK(calls == 0);
}

}  // namespace muster
