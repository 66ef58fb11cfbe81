package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.CanaryRule;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.DeploymentBuilder;
import skep.model.RevisionSource;
import skep.model.ServiceRolloutBuilder;
import skep.protocol.RevisionInfo;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.lists.Fetched;
import skep.tui.lists.RecordedData;
import skep.tui.model.DashEvent;
import skep.tui.model.TimeKeys;

/// A canary in the list of applications and in the revisions of its stack.
final class CanaryScreensTest {
  private static final Size WIDE = new Size(240, 45);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          OPEN   | CANARY      | RUNNING     | canary      | running \\(canary\\) +web: a canary gets 10% .* failed 6 of 11
          PASSED | STARTING    | RUNNING     | deploying   | running +web: the canary answered
          FAILED | ROLLED_BACK | ROLLED_BACK | rolled back | web: the canary failed 6 of 11 requests, the old tasks 0 of 97
          OPEN   | REPLACED    | REPLACED    | replaced    | replaced +web: new image
          """)
  void it_shows_while_it_runs_and_with_its_outcome(
      CanaryOutcome outcome,
      RolloutPhase phase,
      DeploymentVerdict verdict,
      String release,
      String row) {
    var revisions = List.of(revision(outcome, phase, verdict));

    var applications = SampleShop.after(WIDE, "1");
    var recorded =
        new RecordedData(
            TimeKeys.query(applications),
            List.of(),
            Optional.empty(),
            List.of(),
            List.of(),
            new TreeMap<>(Map.of("shop", revisions)),
            "");
    assertThat(
            ListScreensTest.screen(
                SampleSwarm.after(applications, new DashEvent.RecordRead(recorded))))
        .contains("no. 4, " + release);

    var stack = SampleShop.after(WIDE, ": s t a c k Enter Enter");
    var polled = new DashEvent.Polled(Fetched.of(new Fetched.Request.Revisions("shop"), revisions));
    assertThat(ListScreensTest.screen(SampleSwarm.after(stack, polled))).containsPattern(row);
  }

  private static RevisionInfo revision(
      CanaryOutcome outcome, RolloutPhase phase, DeploymentVerdict verdict) {
    var time = SampleSwarm.NOW.minusSeconds(90);
    var canary =
        new CanaryProgress(
            CanaryRule.parse("2m"),
            Optional.of(time),
            new CanaryCounts(11, 6, 97, 0, Optional.empty()),
            outcome);
    var rollout =
        ServiceRolloutBuilder.builder()
            .id("s-web")
            .name("web")
            .phase(phase)
            .canary(Optional.of(canary))
            .build();
    var deployment =
        DeploymentBuilder.builder()
            .id("shop.4")
            .stack("shop")
            .startedAt(time)
            .cause(DeploymentCause.FILES)
            .verdict(verdict)
            .services(List.of(rollout))
            .build();
    return new RevisionInfo(
        4,
        time,
        List.of("web: new image"),
        RevisionSource.NONE,
        0,
        Optional.of(deployment),
        Optional.empty());
  }
}
