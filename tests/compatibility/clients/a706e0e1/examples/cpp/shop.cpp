#include <cstdio>
#include <muster/client.hpp>

int main() {
  auto client = *muster::Client::create({.nodes = {"http://127.0.0.1:8761"}, .cache_dir = "shop-cache"});
  auto me = *client.register_instance({.service = "orders", .id = "orders-1", .port = 8080});
  me.up();                                      // the status was STARTING; now the instance is ready for calls
  auto call = *client.service("demo")->call();  // one call, to the best instance
  std::printf("%s:%d\n", call->address.c_str(), call->port);
  call.end(muster::Outcome::success);  // how the call ended
}
