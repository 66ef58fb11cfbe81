package skep.base;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;

/// The working directory of this process. After [#change], files and child processes follow it, but
/// `Path.toAbsolutePath` and `toRealPath` still start where the JVM did: use [#absolute].
public final class ProcessDirectory {
  private static volatile Path current = Path.of("").toAbsolutePath();

  private ProcessDirectory() {}

  public static Path absolute(Path path) {
    return current.resolve(path);
  }

  /// @throws IOException if it is no directory, or may not be entered
  @SuppressWarnings("restricted") // Java has no chdir.
  public static synchronized void change(Path directory) throws IOException {
    var real = absolute(directory).toRealPath();
    var linker = Linker.nativeLinker();
    var chdir =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("chdir"),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS));
    int result;
    try (var arena = Arena.ofConfined()) {
      result = (int) chdir.invokeExact(arena.allocateFrom(real.toString()));
    } catch (Throwable e) {
      throw new IOException(e);
    }
    if (result != 0) {
      throw new IOException("it is no directory that you may enter");
    }
    current = real;
  }
}
