package skep.base.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Records the CPU time of each test class beside Surefire's report, for `.ci/reports.py`. The file
/// has two numbers in milliseconds: the time of the test JVM with the programs that it has waited
/// for, and that of the whole machine, which includes the lab's hosts.
public final class CpuTimes implements BeforeAllCallback, AfterAllCallback {
  private static final Path PROCESS = Path.of("/proc/self/stat");
  private static final Path MACHINE = Path.of("/proc/stat");
  private static final Path REPORTS = Path.of("target/surefire-reports");
  private static final long MILLIS_PER_TICK = 10;

  private record Used(long process, long machine) {}

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (Files.isReadable(PROCESS) && Files.isReadable(MACHINE)) {
      store(context).put(context.getUniqueId(), used());
    }
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (store(context).get(context.getUniqueId()) instanceof Used before) {
      var after = used();
      Files.writeString(
          Files.createDirectories(REPORTS)
              .resolve(context.getRequiredTestClass().getName() + ".cpu"),
          (after.process() - before.process()) + " " + (after.machine() - before.machine()));
    }
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(CpuTimes.class));
  }

  /// The fields are those of proc(5): utime to cstime, and user, nice, system, irq and softirq.
  private static Used used() throws IOException {
    var process = Files.readString(PROCESS);
    return new Used(
        millis(process.substring(process.lastIndexOf(')') + 2), 11, 12, 13, 14),
        millis(Files.readAllLines(MACHINE).getFirst(), 1, 2, 3, 6, 7));
  }

  private static long millis(String line, int... indexes) {
    var fields = line.split(" +");
    return MILLIS_PER_TICK * IntStream.of(indexes).mapToLong(i -> Long.parseLong(fields[i])).sum();
  }
}
