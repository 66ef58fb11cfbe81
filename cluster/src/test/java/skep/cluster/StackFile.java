package skep.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.compose.ComposeProject.Source;

/// A stack of one file, in memory.
public final class StackFile {
  private StackFile() {}

  public static Source of(String yaml) {
    return new Source(
        List.of("stack.yml"),
        "/",
        new TreeMap<>(),
        List.of(),
        path -> Optional.of(yaml.getBytes(UTF_8)).filter(_ -> path.equals("/stack.yml")));
  }
}
