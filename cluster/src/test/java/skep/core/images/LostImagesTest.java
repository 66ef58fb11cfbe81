package skep.core.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.health.Problem;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.Platform;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages.ImageUse;

class LostImagesTest {
  /// Node a is Ready, and b has the given state.
  private static List<Problem> problems(
      NodeState state, List<String> holders, List<String> services, boolean isNamed) {
    var ready = SampleSwarm.node("a", "a", "worker", false);
    var other = SampleSwarm.node("b", "b", "worker", false);
    var nodes =
        List.of(
            ready.withStatus(ready.status().withState(NodeState.READY)),
            other.withStatus(other.status().withState(state)));
    var variant =
        new ImageVariant(
            new Platform("amd64", "linux"), "sha256:" + "1".repeat(64), List.of(), 0, holders);
    var use = new ImageUse(PushedImage.of("app:1", List.of(variant)), services, isNamed);
    var reports =
        new SwarmReports(
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            new SwarmData(List.of(), List.of(), List.of(use)),
            List.of(),
            Optional.empty());
    return ProblemList.of(List.of(), nodes, List.of(), reports, Instant.EPOCH).stream()
        .flatMap(problem -> Stream.concat(Stream.of(problem), problem.effects().stream()))
        .filter(problem -> problem.subject() == Problem.Subject.IMAGE)
        .toList();
  }

  @Test
  void the_lost_image_of_a_service_is_an_error_with_its_remedy() {
    var problem = problems(NodeState.READY, List.of("left"), List.of("job"), true).getFirst();

    assertThat(problem.isError()).isTrue();
    assertThat(problem.text())
        .contains("app:1", "is on no node any more; new tasks of job cannot start");
    assertThat(problem.fix()).contains("skep up", "skep image push app:1");
    assertThat(problems(NodeState.DOWN, List.of("b"), List.of("job"), true).getFirst().fix())
        .startsWith("start b, or");
  }

  @Test
  void the_lost_image_of_a_revision_is_a_warning() {
    var problem = problems(NodeState.READY, List.of(), List.of(), true).getFirst();

    assertThat(problem.isError()).isFalse();
    assertThat(problem.text()).contains("a rollback to it would fail");
  }

  @Test
  void one_copy_or_no_use_is_no_problem() {
    assertThat(problems(NodeState.DOWN, List.of("a", "b"), List.of("job"), true)).isEmpty();
    assertThat(problems(NodeState.DISCONNECTED, List.of("b"), List.of("job"), true)).isEmpty();
    assertThat(problems(NodeState.READY, List.of(), List.of(), false)).isEmpty();
  }
}
