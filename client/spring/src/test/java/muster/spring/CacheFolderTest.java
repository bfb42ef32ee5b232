package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import muster.spring.CacheFolder.Name;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** The names and the format of the cache files, and when they are written. The tests use a temporary folder. */
@ExtendWith(OutputCaptureExtension.class)
class CacheFolderTest {
  private static final Name ORDERS = Name.ofVip("ORDERS");
  private static final String A = "http://a:8761";
  private static final String B = "http://b:8761";

  @TempDir
  Path path;

  private CacheFolder folder(String... nodes) {
    return new CacheFolder(path, () -> List.of(nodes));
  }

  private static ObjectNode content(String text) {
    return Follower.JSON.createObjectNode().put("text", text);
  }

  private Optional<String> read(String... nodes) {
    return folder(nodes).read(ORDERS, document -> document.required("text").asText());
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.list(path)) {
      return all.toList();
    }
  }

  @Test
  void filesHaveTheNameAndTheLinesOfTheContract() throws IOException {
    folder(B, A).write(ORDERS, content("größe"));
    Path file = path.resolve("vip-orders-d0d6efb188ea82c3-050d9a139298286e.jsonl");
    assertThat(files()).containsExactly(file);
    assertThat(Files.readAllLines(file)).containsExactly(
        "{\"format\":1,\"kind\":\"vip\",\"bytes\":60,"
            + "\"sha256\":\"b0493e6586e15dfb5ac13e94ed98fd6bc4434230acc6363da82314e2f60c43d8\"}",
        "{\"nodes\":[\"http://a:8761\",\"http://b:8761\"],\"text\":\"größe\"}");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
  }

  @Test
  void anyAddressGetsItsOwnFileInTheFolder() throws IOException {
    List<String> keys = List.of("", "..", "../A", "A/B", "A\\B", "A_B", "A\0B", "订单", "X".repeat(999), "X".repeat(998));
    for (String key : keys) {
      folder(A).write(Name.ofVip(key), content(key));
    }
    assertThat(files()).hasSameSizeAs(keys)
        .allMatch(file -> file.getFileName().toString().matches("vip-[a-z0-9._-]{0,60}(-[0-9a-f]{16}){2}\\.jsonl"));
    for (String key : keys) {
      assertThat(folder(A).<String>read(Name.ofVip(key), document -> document.get("text").asText())).contains(key);
    }
  }

  @Test
  void theNewestFileThatNamesOneOfTheNodesIsRead() throws IOException {
    folder(A).write(ORDERS, content("older"));
    Files.setLastModifiedTime(files().get(0), FileTime.fromMillis(1_000));
    folder(A, B).write(ORDERS, content("newer"));
    folder("http://other").write(ORDERS, content("of another cluster"));
    assertThat(read(A)).contains("newer");
    assertThat(read("http://c:8761")).isEmpty();
  }

  @Test
  void everyCutAndEveryChangedByteIsNoticed(CapturedOutput log) throws IOException {
    folder(A).write(ORDERS, content("whole"));
    Path file = files().get(0);
    byte[] whole = Files.readAllBytes(file);
    for (int at = 0; at < whole.length; at++) {
      byte[] changed = whole.clone();
      changed[at] ^= 1;
      for (byte[] damaged : List.of(changed, Arrays.copyOf(whole, at))) {
        Files.write(file, damaged);
        assertThat(read(A)).as(new String(damaged, UTF_8)).isEmpty();
      }
    }
    assertThat(log).contains("Ignoring the cache file " + file + ": it is incomplete or damaged. The next list");
  }

  @Test
  void laterFormatsHugeFilesAndFoldersAreIgnoredWithTheReason(CapturedOutput log) throws IOException {
    folder(A).write(ORDERS, content("whole"));
    Path file = files().get(0);
    Files.writeString(file, Files.readString(file).replace("\"format\":1", "\"format\":2"));
    assertThat(read(A)).isEmpty();
    try (RandomAccessFile huge = new RandomAccessFile(file.toFile(), "rw")) {
      huge.setLength(CacheFolder.FILE_BYTES_MAX + 1);
    }
    assertThat(read(A)).isEmpty();
    Files.delete(file);
    Files.createDirectory(file);
    assertThat(read(A)).isEmpty();
    assertThat(log).contains("not a file of kind vip and format 1", "larger than 67108864 bytes", "it is not a file.");
  }

  @Test
  void writesThatFailLeaveNothingBehind() throws IOException {
    folder(A).write(ORDERS, content("first"));
    assertThatThrownBy(() -> folder(A).write(ORDERS, content("x".repeat(CacheFolder.FILE_BYTES_MAX))))
        .hasMessageContaining("at most 67108864");
    assertThat(read(A)).contains("first");
    Path file = files().get(0);
    Files.delete(file);
    Files.createDirectories(file.resolve("in the way"));
    assertThatThrownBy(() -> folder(A).write(ORDERS, content("second"))).isInstanceOf(IOException.class);
    assertThat(files()).containsExactly(file);
  }

  @Test
  void onlyTheStartersOwnOldFilesAreRemoved() throws IOException {
    String hash = "-0123456789abcdef";
    List<String> unfinished = List.of(".vip-a" + hash + ".jsonl.7.0123abcd", ".services.jsonl.7.0123abcd");
    List<String> lists = List.of("vip-a" + hash + hash + ".jsonl", "services" + hash + ".jsonl");
    List<String> others = List.of("service-a" + hash + hash + ".jsonl", "nodes" + hash + ".jsonl", "vip-notes.jsonl");
    for (String name : Stream.of(unfinished, lists, others).flatMap(List::stream).toList()) {
      Files.setLastModifiedTime(Files.createFile(path.resolve(name)), FileTime.fromMillis(0));
    }
    folder(A).sweep(TimeUnit.MINUTES.toMillis(59));
    assertThat(files()).hasSize(7);
    folder(A).sweep(TimeUnit.DAYS.toMillis(29));
    assertThat(files()).hasSize(5).containsAll(lists.stream().map(path::resolve).toList());
    folder(A).sweep(TimeUnit.DAYS.toMillis(31));
    assertThat(files()).hasSameElementsAs(others.stream().map(path::resolve).toList());
  }

  @Test
  void listsAreWrittenWhenTheyChangeAndEveryFiveMinutesWhileTheyAreConfirmed() throws IOException {
    CacheFile<String> file = new CacheFile<>(ORDERS, list -> content(String.join("", list)));
    file.offer(List.of(), 1);
    assertThat(file.writeIfDue(folder(A), 0)).as("it has never had an instance").isFalse();
    file.offer(List.of("a"), 2);
    assertThat(file.writeIfDue(folder(A), 0)).isTrue();
    long laterNs = TimeUnit.MINUTES.toNanos(5);
    assertThat(file.writeIfDue(folder(A), laterNs)).as("nothing has confirmed it since").isFalse();
    file.offer(List.of("a"), 3);
    assertThat(file.writeIfDue(folder(A), laterNs - 1)).isFalse();
    file.offer(List.of("a"), 4);
    assertThat(file.writeIfDue(folder(A), laterNs)).isTrue();
    assertThat(Files.readString(files().get(0))).contains("\"confirmed_at_ms\":4");
    file.offer(List.of(), 5);
    assertThat(file.writeIfDue(folder(A), laterNs)).isTrue();
    assertThat(read(A)).contains("");
  }
}
