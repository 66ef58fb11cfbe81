package skep.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.util.stream.Stream;
import skep.base.Subprocess;

/// The programs that tests run.
public final class Programs {
  private Programs() {}

  public static boolean isOnPath(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .anyMatch(directory -> new File(directory, program).canExecute());
  }

  /// Both streams of a program that must succeed.
  public static String output(Subprocess program) {
    var result = program.mergeStderr().noTimeout().run();
    assertThat(result.code()).as("%s", result).isZero();
    return result.stdout();
  }
}
