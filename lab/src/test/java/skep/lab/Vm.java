package skep.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Runs `lab/vm`.
final class Vm {
  static final Duration TIMEOUT = Duration.ofMinutes(30);

  private Vm() {}

  static Result vm(String... words) {
    return Result.of(TIMEOUT, command(words));
  }

  static String ssh(String command) {
    return vm("ssh", command).ok();
  }

  static List<String> command(String... words) {
    var script = Files.isRegularFile(Path.of("vm")) ? "./vm" : "lab/vm";
    return Stream.concat(Stream.of(script), Stream.of(words)).toList();
  }
}
