package muster.spring.lists;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/**
 * The format of a saved list: Java's properties, since no library for JSON is common to all applications. The keys are
 * `format`, `service`, `instances` (their number), and for the instance N `N.id`, `N.host`, `N.port`, `N.secure` and
 * `N.metadata.KEY`. The last line is {@link #END}, which a file that was cut short lacks.
 */
final class ListFile {
  private static final String FORMAT = "1";
  private static final String END = "complete";
  private static final String METADATA = ".metadata.";
  private static final int BYTES_MAX = 64 << 20;

  private ListFile() {}

  /** Replaces the file, or leaves it as it was. Only its user can read it. */
  static void write(Path file, String service, List<ServiceInstance> list) throws IOException {
    Properties values = new Properties();
    values.putAll(Map.of("format", FORMAT, "service", service, "instances", "" + list.size()));
    int number = 0;
    for (ServiceInstance one : list) {
      String prefix = "" + number++;
      values.putAll(Map.of(prefix + ".id", Objects.toString(one.getInstanceId(), ""), prefix + ".host", one.getHost(),
          prefix + ".port", "" + one.getPort(), prefix + ".secure", "" + one.isSecure()));
      one.getMetadata().forEach((key, value) -> values.put(prefix + METADATA + key, Objects.toString(value, "")));
    }
    Path folder = file.toAbsolutePath().getParent();
    if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createDirectories(folder,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } else {
      Files.createDirectories(folder);
    }
    Path unfinished = Files.createTempFile(folder, file.getFileName().toString(), ".tmp");
    try {
      try (FileOutputStream output = new FileOutputStream(unfinished.toFile())) {
        values.store(output, null);
        output.write((END + "\n").getBytes(US_ASCII));
        output.getFD().sync();
      }
      Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  /** Throws if the file is of no use. */
  static List<ServiceInstance> read(Path file, String service) throws IOException {
    if (Files.size(file) > BYTES_MAX) {
      throw new IOException("it is larger than " + BYTES_MAX + " bytes");
    }
    Properties values = new Properties();
    try (InputStream input = Files.newInputStream(file)) {
      values.load(input);
    }
    if (!values.containsKey(END) || !FORMAT.equals(values.get("format")) || !service.equals(values.get("service"))) {
      throw new IOException("it is incomplete, or not of format " + FORMAT);
    }
    List<ServiceInstance> list = new ArrayList<>();
    for (int number = 0; number < Integer.parseInt(required(values, "instances")); number++) {
      String id = required(values, number + ".id");
      list.add(new DefaultServiceInstance(id.isEmpty() ? null : id, service, required(values, number + ".host"),
          Integer.parseInt(required(values, number + ".port")),
          Boolean.parseBoolean(required(values, number + ".secure")), new HashMap<>()));
    }
    for (String key : values.stringPropertyNames()) {
      int at = key.indexOf(METADATA);
      if (at > 0) {
        list.get(Integer.parseInt(key.substring(0, at))).getMetadata()
            .put(key.substring(at + METADATA.length()), values.getProperty(key));
      }
    }
    return list;
  }

  private static String required(Properties values, String key) throws IOException {
    if (!values.containsKey(key)) {
      throw new IOException("it lacks " + key);
    }
    return values.getProperty(key);
  }
}
