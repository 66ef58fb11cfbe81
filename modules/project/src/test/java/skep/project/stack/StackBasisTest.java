package skep.project.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.protocol.StackState;

/// Which deployments since a command's first read stop it.
final class StackBasisTest {
  /// @param words one for each deployment: its id, then `f`iles, `r`ollback, `v`ariables or `w` if
  ///   it only waits, then its commit
  private static StackState state(String words) {
    var deployments =
        Stream.of(words.split(" ")).filter(word -> !word.isEmpty()).map(StackBasisTest::deployment);
    return new StackState("", 0, deployments.toList(), new TreeMap<>());
  }

  private static Deployment deployment(String word) {
    var parts = word.split(":");
    var cause = Map.of("f", "files", "w", "files", "r", "rollback", "v", "variables").get(parts[1]);
    return ModelJson.read(
        Deployment.class,
        """
        {"ID": "%s", "Stack": "shop", "StartedAt": "2026-01-01T12:00:00Z", "Cause": "%s",
         "ChangesServices": %s, "Source": {"Commit": "%s"}, "Verdict": "running"}
        """
            .formatted(parts[0], cause, !parts[1].equals("w"), parts[2]));
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', ''",
    "1:f:other, 1:f:other, ''",
    "'', 1:f:other, 1",
    "'', 1:r:other, 1",
    "'', 1:f:ancestor 2:r:ancestor 3:v:other 4:w:other, ''",
    "1:f:ancestor, 1:f:ancestor 2:f:other 3:f:ancestor, 2",
    "1:f:ancestor, 2:f:other 3:f:other, 3",
    "0:f:a, 0:f:a 1:v:a 2:v:a 3:v:a 4:v:a 5:v:a 6:v:a 7:v:a 8:v:a 9:v:a, ''",
    "0:f:a, 2:v:a 3:v:a 4:v:a 5:v:a 6:v:a 7:v:a 8:v:a 9:v:a 10:v:a 11:v:a, 11"
  })
  void only_code_that_may_be_missing_from_ours_is_a_rival(String before, String now, String rival) {
    var found =
        StackBasis.rival(state(before), state(now), source -> source.commit().equals("ancestor"));

    assertThat(found.map(Deployment::id).orElse("")).isEqualTo(rival);
  }
}
