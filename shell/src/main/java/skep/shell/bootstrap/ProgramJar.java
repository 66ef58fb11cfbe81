package skep.shell.bootstrap;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.jar.JarFile;
import skep.common.UserError;

/// The jar that is installed on hosts. The single-file program is a launcher with the same jar
/// behind it: that jar is copied out of it, so hosts get the same version from either file.
public final class ProgramJar implements AutoCloseable {
  private static final int ZIP_ENTRY = 0x04034b50;
  private static final int ZIP_END = 0x06054b50;
  private static final int ZIP_END_LENGTH = 22;
  private static final int MAX_ZIP_COMMENT = 65_535;

  private final Path path;
  private final boolean isCopy;

  private ProgramJar(Path path, boolean isCopy) {
    this.path = path;
    this.isCopy = isCopy;
  }

  /// @param given a path; empty: the program that runs
  /// @throws UserError when it is not a jar
  public static ProgramJar of(String given) {
    var name = given.isEmpty() ? System.getProperty("java.class.path", "") : given;
    if (given.isEmpty() && name.contains(File.pathSeparator)) {
      throw UserError.usage("this skep does not run from one jar", "name it with --jar PATH");
    }
    var file = Path.of(name);
    if (!Files.isRegularFile(file)) {
      throw UserError.usage("no such file: " + name, "name it with --jar PATH");
    }
    try {
      long start = start(file);
      if (start < 0) {
        throw UserError.usage(name + " is not a jar", "name it with --jar PATH");
      }
      return start == 0 ? new ProgramJar(file, false) : new ProgramJar(copy(file, start), true);
    } catch (IOException e) {
      throw UserError.unreadable(name, e, "");
    }
  }

  /// Where the jar begins in a file; negative: there is none. The end of a jar says how long the
  /// rest of it is.
  private static long start(Path file) throws IOException {
    try (var in = new RandomAccessFile(file.toFile(), "r")) {
      if (in.length() >= Integer.BYTES && Integer.reverseBytes(in.readInt()) == ZIP_ENTRY) {
        return 0;
      }
      int length = (int) Math.min(in.length(), MAX_ZIP_COMMENT + ZIP_END_LENGTH);
      var tail = new byte[length];
      in.seek(in.length() - length);
      in.readFully(tail);
      var end = ByteBuffer.wrap(tail).order(ByteOrder.LITTLE_ENDIAN);
      for (int at = length - ZIP_END_LENGTH; at >= 0; at--) {
        if (end.getInt(at) == ZIP_END) {
          long directory = Integer.toUnsignedLong(end.getInt(at + 12));
          long before = Integer.toUnsignedLong(end.getInt(at + 16));
          return in.length() - length + at - directory - before;
        }
      }
      return -1;
    }
  }

  private static Path copy(Path file, long start) throws IOException {
    var copy = Files.createTempFile("skep", ".jar");
    try (var in = new RandomAccessFile(file.toFile(), "r")) {
      in.seek(start);
      Files.copy(
          Channels.newInputStream(in.getChannel()), copy, StandardCopyOption.REPLACE_EXISTING);
    }
    return copy;
  }

  public Path path() {
    return path;
  }

  /// The version in its manifest, such as `0.11.0`, or `unknown`.
  public String version() {
    return version(path);
  }

  /// The same for a plain jar, which may be damaged.
  public static String version(Path jar) {
    try (var file = new JarFile(jar.toFile(), false)) {
      return Optional.ofNullable(file.getManifest())
          .map(manifest -> manifest.getMainAttributes().getValue("Implementation-Version"))
          .orElse("unknown");
    } catch (IOException _) {
      return "unknown";
    }
  }

  /// Deletes the copy, if it is one.
  @Override
  public void close() {
    if (isCopy) {
      try {
        Files.deleteIfExists(path);
      } catch (IOException _) {
        // a file in the directory for temporary files
      }
    }
  }
}
