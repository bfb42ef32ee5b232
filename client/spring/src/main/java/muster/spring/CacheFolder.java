package muster.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import muster.spring.lists.DefaultFolder;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Reads and writes the starter's cache files, as client/CONTRACT.md describes them. Only one thread may use it. */
final class CacheFolder {
  static final int FILE_BYTES_MAX = 64 << 20;

  private static final Log LOG = LogFactory.getLog(CacheFolder.class);
  private static final int FORMAT = 1;
  private static final Duration DEFAULT_AGE_MAX = Duration.ofDays(1);
  private static final int SLUG_BYTES = 60;
  private static final int HASH_DIGITS = 16;
  private static final String STEM = "(vip-[a-z0-9._-]*-[0-9a-f]{16}|services|stream)";
  private static final String CLUSTER_AND_SUFFIX = "-[0-9a-f]{16}\\.jsonl";
  /** The unfinished files of killed processes, and lists that nobody uses, with the age at which they are removed. */
  private static final Map<Pattern, Duration> REMOVED = Map.of(
      Pattern.compile("\\." + STEM + "\\.jsonl\\.[0-9]+\\.[0-9a-f]{8}"), Duration.ofHours(1),
      Pattern.compile(STEM + CLUSTER_AND_SUFFIX), Duration.ofDays(30));

  /** Names a file. Its name on disk also has the cluster. */
  record Name(String kind, String stem) {
    static final Name SERVICES = new Name("services", "services");
    static final Name STREAM = new Name("stream", "stream");

    /** {@code key} is a VIP address in upper case. */
    static Name ofVip(String key) {
      String slug = new String(key.toLowerCase(Locale.ROOT).getBytes(UTF_8), ISO_8859_1).replaceAll("[^a-z0-9.-]", "_");
      return new Name("vip", "vip-" + slug.substring(0, Math.min(slug.length(), SLUG_BYTES)) + "-" + shortHash(key));
    }
  }

  /** Converts the second line of a file, and throws if that is of no use. */
  interface Parser<T> {
    T parse(JsonNode document) throws IOException;
  }

  private final Path folder;
  private final Supplier<List<String>> nodes;
  private final Supplier<String> credential;
  private final boolean isPosix;

  /** {@code nodes} gives the URLs of the configured nodes, without credentials. */
  CacheFolder(Path folder, Supplier<List<String>> nodes) {
    this(folder, nodes, null);
  }

  /** {@code credential} is for the default folder alone, and else null. */
  CacheFolder(Path folder, Supplier<List<String>> nodes, Supplier<String> credential) {
    this.folder = folder;
    this.nodes = nodes;
    this.credential = credential;
    isPosix = folder.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /** Returns the content of the newest file that is whole, and names a configured node. Logs those that are damaged. */
  <T> Optional<T> read(Name name, Parser<T> parser) {
    List<String> configured = nodes.get();
    for (Path file : candidates(name, configured)) {
      try {
        JsonNode document = unpack(file, name.kind());
        if (isDefault() && ageMs(document) > DEFAULT_AGE_MAX.toMillis()) {
          continue;
        }
        for (JsonNode node : document.required("nodes")) {
          if (configured.contains(node.asText())) {
            return Optional.of(parser.parse(document));
          }
        }
      } catch (IOException | RuntimeException failure) {
        warn("Ignoring the cache file " + file + ": " + failure.getMessage() + ". The next list replaces it");
      }
    }
    return Optional.empty();
  }

  /** Replaces the file, or leaves it as it was. Adds the field {@code nodes} to {@code content}. */
  void write(Name name, ObjectNode content) throws IOException {
    List<String> configured = nodes.get().stream().sorted().toList();
    ObjectNode document = Follower.JSON.createObjectNode();
    configured.forEach(document.putArray("nodes")::add);
    ByteBuffer bytes = pack(name.kind(), Follower.JSON.writeValueAsBytes(document.setAll(content)));
    if (!Files.isDirectory(folder)) {
      Files.createDirectories(folder, permissions("rwx------"));
    }
    Path unfinished = folder.resolve("." + name.stem() + ".jsonl." + ProcessHandle.current().pid() + "."
        + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()));
    try {
      try (FileChannel file = FileChannel.open(
          unfinished, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), permissions("rw-------"))) {
        while (bytes.hasRemaining()) {
          file.write(bytes);
        }
        file.force(true);
      }
      Files.move(unfinished, ownFile(name, configured), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
    if (isPosix) { // Windows cannot open a folder
      try (FileChannel entries = FileChannel.open(folder)) {
        entries.force(true);
      }
    }
  }

  /** Removes the starter's old files. Those of the client libraries stay. */
  void sweep(long nowMs) {
    REMOVED.forEach((pattern, age) -> files(pattern).stream()
        .filter(file -> Files.isRegularFile(file, NOFOLLOW_LINKS)).map(Path::toFile)
        .filter(file -> file.lastModified() < nowMs - age.toMillis()).forEach(file -> file.delete()));
  }

  /** Nobody has asked for the default folder, so its failures are no warnings. */
  void warn(String failure) {
    if (isDefault()) {
      LOG.debug(failure);
    } else {
      LOG.warn(failure);
    }
  }

  /** How long ago the registry confirmed the content of a file. */
  static long ageMs(JsonNode document) {
    return System.currentTimeMillis() - document.path("confirmed_at_ms").longValue();
  }

  @Override
  public String toString() {
    return folder.toString();
  }

  private boolean isDefault() {
    return credential != null;
  }

  private Path ownFile(Name name, List<String> configured) {
    String cluster = configured.stream().sorted().collect(Collectors.joining(" "));
    return folder.resolve(name.stem() + "-" + shortHash(isDefault() ? cluster + "\n" + credential.get() : cluster)
        + ".jsonl");
  }

  /** The files that may have the content, the best first. */
  private List<Path> candidates(Name name, List<String> configured) {
    if (isDefault()) {
      return Stream.of(ownFile(name, configured)).filter(DefaultFolder::belongsToThisUser).toList();
    }
    Map<Path, Long> dates = files(Pattern.compile(Pattern.quote(name.stem()) + CLUSTER_AND_SUFFIX)).stream()
        .collect(Collectors.toMap(file -> file, file -> file.toFile().lastModified()));
    return dates.keySet().stream().sorted(Comparator.comparing(dates::get).reversed()).toList();
  }

  private List<Path> files(Pattern pattern) {
    try (Stream<Path> all = Files.list(folder)) {
      return all.filter(file -> pattern.matcher(file.getFileName().toString()).matches()).toList();
    } catch (IOException | RuntimeException failure) {
      LOG.debug("Cannot list the cache folder " + folder, failure); // the first write makes it, or warns
      return List.of();
    }
  }

  private FileAttribute<?>[] permissions(String mode) {
    return isPosix
        ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
        : new FileAttribute<?>[0];
  }

  private static ByteBuffer pack(String kind, byte[] body) throws IOException {
    byte[] head = Follower.JSON.writeValueAsBytes(Follower.JSON.createObjectNode().put("format", FORMAT)
        .put("kind", kind).put("bytes", body.length).put("sha256", sha256(body)));
    int size = head.length + body.length + 2;
    if (size > FILE_BYTES_MAX) {
      throw new IOException("the file would have " + size + " bytes; at most " + FILE_BYTES_MAX + " are allowed");
    }
    return ByteBuffer.allocate(size).put(head).put((byte) '\n').put(body).put((byte) '\n').flip();
  }

  private static JsonNode unpack(Path file, String kind) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new IOException("it is not a file"); // reading a pipe could take for ever
    }
    if (Files.size(file) > FILE_BYTES_MAX) {
      throw new IOException("it is larger than " + FILE_BYTES_MAX + " bytes");
    }
    byte[] text;
    try (InputStream input = Files.newInputStream(file)) {
      text = input.readNBytes(FILE_BYTES_MAX);
    }
    int headEnd = 0;
    while (headEnd < text.length && text[headEnd] != '\n') {
      headEnd++;
    }
    IOException damaged = new IOException("it is incomplete or damaged");
    if (headEnd >= text.length - 1 || text[text.length - 1] != '\n') {
      throw damaged;
    }
    JsonNode head;
    try {
      head = Follower.JSON.readTree(text, 0, headEnd);
    } catch (IOException noJson) {
      throw damaged;
    }
    if (head.path("format").intValue() != FORMAT || !kind.equals(head.path("kind").textValue())) {
      throw new IOException("it is not a file of kind " + kind + " and format " + FORMAT);
    }
    byte[] body = Arrays.copyOfRange(text, headEnd + 1, text.length - 1);
    if (head.path("bytes").intValue() != body.length || !sha256(body).equals(head.path("sha256").textValue())) {
      throw damaged;
    }
    return Follower.JSON.readTree(body);
  }

  private static String shortHash(String text) {
    return sha256(text.getBytes(UTF_8)).substring(0, HASH_DIGITS);
  }

  static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JVM has SHA-256", impossible);
    }
  }
}
