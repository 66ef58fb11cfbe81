package skep.cluster.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessLoginTest {
  private @TempDir Path proc;

  /// @param uids of the process and its ancestors
  @ParameterizedTest
  @CsvSource({
    "1000, 0 0 0, 1000",
    "1000, 0 1001, 1000",
    "4294967295, 0 0 1001 1002, 1001",
    "0, 0 1001 0, 1001",
    "0, 0 0, -1",
    "4294967295, 0, -1"
  })
  void the_login_is_that_of_the_session_or_of_an_ancestor(long login, String uids, long expected)
      throws IOException {
    var chain = uids.split(" ", -1);
    for (int i = 0; i < chain.length; i++) {
      var directory = Files.createDirectory(proc.resolve("" + (10 + i)));
      Files.writeString(directory.resolve("loginuid"), "" + login);
      Files.writeString(
          directory.resolve("status"),
          "Name:\tUid: 7\nPid:\t%d\nPPid:\t%d\nTracerPid:\t0\nUid:\t%s\t0\t0\t0\n"
              .formatted(10 + i, i + 1 < chain.length ? 11 + i : 1, chain[i]));
    }

    assertThat(ProcessLogin.uid(proc, 10)).isEqualTo(Optional.of(expected).filter(uid -> uid > 0));
  }
}
