import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.curator.framework.CuratorFramework;

/** The writers that overload ZooKeeper. They do what those of go/crowd.go do, but cannot take a request back. */
final class Crowd {
  private static final int CLIENTS = 30;
  private static final int TICK_MS = 5;

  private final List<CuratorFramework> clients = new ArrayList<>();
  private final int patienceMs;

  Crowd(String[] servers, Function<String, CuratorFramework> open, int patienceMs) throws Exception {
    this.patienceMs = patienceMs;
    for (int number = 0; number < CLIENTS; number++) {
      clients.add(open.apply(servers[number % servers.length]));
      clients.get(number).create().creatingParentsIfNeeded().forPath("/crowd/" + number);
    }
  }

  private static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }

  void offer(long rate, int waiting, int seconds) throws Exception {
    AtomicInteger open = new AtomicInteger();
    AtomicInteger served = new AtomicInteger();
    int offered = 0;
    for (long began = nowMs(), due = 0; nowMs() - began < seconds * 1000L; Thread.sleep(TICK_MS)) {
      for (long until = (nowMs() - began) * rate / 1000; due < until; due++) {
        if (open.get() >= waiting) {
          continue;
        }
        open.incrementAndGet();
        int number = offered++ % CLIENTS;
        long sent = nowMs();
        byte[] value = Long.toString(System.nanoTime()).getBytes(StandardCharsets.US_ASCII);
        // Past Curator, whose retries would add to the load.
        clients.get(number).getZookeeperClient().getZooKeeper().setData("/crowd/" + number, value, -1,
            (code, path, context, stat) -> {
              open.decrementAndGet();
              if (code == 0 && nowMs() - sent <= patienceMs) {
                served.incrementAndGet();
              }
            }, null);
      }
    }
    System.out.println("{\"offered\":" + offered / seconds + ",\"served\":" + served.get() / seconds + "}");
  }
}
