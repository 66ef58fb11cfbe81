package skep.base;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import skep.text.Failures;

/// The inodes of a file system. Each file takes one, so small files use them up before the space.
///
/// @param total 0 if it is unknown, or if the file system has no fixed number, as btrfs
public record Inodes(long free, long total) {
  public static final Inodes UNLIMITED = new Inodes(0, 0);

  /// `struct statvfs` of 64-bit Linux, in words of 8 bytes. It is the same in glibc and musl.
  private static final int STRUCT_WORDS = 14;

  private static final int F_FILES = 5;
  private static final int F_FAVAIL = 7;

  private static final Optional<MethodHandle> STATVFS = link();

  @SuppressWarnings("restricted") // Java does not count inodes.
  private static Optional<MethodHandle> link() {
    if (!"Linux".equals(System.getProperty("os.name")) || ValueLayout.ADDRESS.byteSize() != 8) {
      return Optional.empty();
    }
    var linker = Linker.nativeLinker();
    var signature =
        FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS);
    return linker.defaultLookup().find("statvfs").map(at -> linker.downcallHandle(at, signature));
  }

  /// Measures the file system that has `path`.
  public static Inodes of(Path path) {
    if (STATVFS.isEmpty()) {
      return UNLIMITED;
    }
    try (var arena = Arena.ofConfined()) {
      var struct = arena.allocate(ValueLayout.JAVA_LONG, STRUCT_WORDS);
      int result = (int) STATVFS.get().invokeExact(arena.allocateFrom(path.toString()), struct);
      long total = struct.getAtIndex(ValueLayout.JAVA_LONG, F_FILES);
      long free = struct.getAtIndex(ValueLayout.JAVA_LONG, F_FAVAIL);
      // Some network file systems report -1, or more free inodes than they have.
      return result == 0 && free >= 0 && free <= total ? new Inodes(free, total) : UNLIMITED;
    } catch (Throwable e) {
      throw new IllegalStateException("statvfs cannot be called", e);
    }
  }

  /// The message of `failure`, which names inodes if a file could not be created for lack of them.
  public static String explain(IOException failure) {
    var message = Failures.message(failure);
    if (failure instanceof FileSystemException error && error.getFile() != null) {
      var directory = ProcessDirectory.absolute(Path.of(error.getFile())).resolveSibling("");
      return of(directory).explain(message, directory);
    }
    return message;
  }

  /// Adds the cause to an error of "no space left on device" if the disk of `directory` has hardly
  /// any free inodes. A failed operation may have given some back.
  public String explain(String error, Path directory) {
    return free < total / 20
            && error.toLowerCase(Locale.ROOT).contains("no space left on device")
            && !error.contains("inodes")
        ? "%s (the disk of %s has %d of %d inodes free; remove files there)"
            .formatted(error, directory, free, total)
        : error;
  }
}
