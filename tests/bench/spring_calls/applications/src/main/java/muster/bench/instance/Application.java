package muster.bench.instance;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.DeferredResult;

/** An instance of the service. It responds with 503 until its runner has ended, and notes each POST in $POSTS. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
public class Application implements CommandLineRunner {
  private static final Duration WARM_UP = Duration.ofSeconds(10);
  private static final Duration WORK = Duration.ofMillis(10);

  enum Fault { NONE, ERROR, HANG, REFUSE }

  private final ApplicationContext context;
  private final OutputStream posts; // without a buffer, so that a kill loses nothing
  private volatile boolean ready;
  private volatile Fault fault = Fault.NONE;

  Application(ApplicationContext context) throws IOException {
    this.context = context;
    posts = new FileOutputStream(System.getenv("POSTS"), true);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }

  @Override
  public void run(String... arguments) throws InterruptedException {
    Thread.sleep(WARM_UP);
    ready = true;
  }

  @GetMapping("/ready")
  ResponseEntity<String> ready() {
    return respond(ready ? HttpStatus.OK : HttpStatus.SERVICE_UNAVAILABLE);
  }

  @RequestMapping("/orders/{id}")
  Object order(HttpMethod method, @PathVariable("id") long id) throws IOException, InterruptedException {
    if (method == HttpMethod.POST) {
      posts.write((id + "\n").getBytes(US_ASCII));
    }
    if (fault == Fault.HANG) {
      return new DeferredResult<>();
    }
    Thread.sleep(WORK);
    return fault == Fault.ERROR ? respond(HttpStatus.INTERNAL_SERVER_ERROR) : ready();
  }

  /** The registry learns of no fault. REFUSE closes the port for good. */
  @PutMapping("/fault/{fault}")
  void setFault(@PathVariable("fault") Fault next) {
    fault = next;
    if (next == Fault.REFUSE) {
      Thread.ofPlatform().start(context.getBean("webServerStartStop", Lifecycle.class)::stop);
    }
  }

  private static ResponseEntity<String> respond(HttpStatus status) {
    return ResponseEntity.status(status).body(status.getReasonPhrase());
  }
}
