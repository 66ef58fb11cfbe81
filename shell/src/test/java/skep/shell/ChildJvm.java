package skep.shell;

import java.util.ArrayList;
import java.util.List;

/// A real process of skep, with options that make its start cheap.
final class ChildJvm {
  private ChildJvm() {}

  static List<String> command(String... arguments) {
    var words =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:CompileThresholdScaling=5",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-cp",
                System.getProperty("java.class.path"),
                "skep.Main"));
    words.addAll(List.of(arguments));
    return words;
  }
}
