package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.urls.ProbeRequest.ProbeProtocol;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.ReleaseKind;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.core.urls.Surroundings.ReleaseStage;
import skep.core.urls.Surroundings.TaskCoverage;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.WebPorts.Expectation;
import skep.ingress.table.IngressTable.Backend;
import skep.model.UrlBaselineBuilder;
import skep.model.UrlCheck.UrlBaseline;
import skep.spec.ClientAddress;

/// What a URL did before a release that changes other services too.
class EarlierFailuresTest {
  private static final Instant START = Instant.EPOCH;
  private static final UrlBaseline FRESH =
      UrlBaselineBuilder.builder().url("http://shop.test").build();
  private static final UrlTarget TARGET =
      new UrlTarget(
          "admin",
          FRESH.url(),
          Optional.empty(),
          80,
          new ProbeRequest(
              "shop.test", "", "/", "http", ProbeProtocol.PLAIN, ProbeRequest.PathKind.URL),
          Expectation.ROUTE,
          true,
          false,
          List.of(new Backend("admin-1", "n1", "10.0.0.1", 80, "", 0, ClientAddress.GATEWAY)));

  @ParameterizedTest
  @CsvSource({"true, worker-1, true", "false, worker-1, false", "true, admin-1, false"})
  void a_late_failure_counts_only_if_a_task_that_stays_has_hung(
      boolean hangs, String stopped, boolean wasDown) {
    var watch = new UrlWatch(FRESH, List.of(), false);
    var pacer = new UrlPacer(watch, new TaskPacer());
    var asked = START.plusSeconds(60);
    var probe =
        pacer.probeBefore(TARGET, around(ReleaseStage.UNTOUCHED, stopped), 1, asked).getFirst();
    var _ = pacer.probeBefore(TARGET, around(ReleaseStage.ROLLING), 1, asked.plusSeconds(1));

    var reply = hangs ? new ProbeReply.Silent() : new ProbeReply.Closed();
    probe.onReply().accept(reply, asked.plusSeconds(30));

    assertThat(watch.measured(TARGET, ReleaseStage.ROLLED_OUT).wasDown()).isEqualTo(wasDown);
  }

  /// The release begins before the leader has asked the URL again.
  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void a_good_response_ends_an_outage_but_not_the_fault_of_a_release(
      boolean wasDown, boolean staysFailing) {
    var stored = FRESH.withFailsProbes(true).withWasDown(wasDown).withFailure(Optional.of("500"));
    var watch = new UrlWatch(stored, List.of(), false);
    var asked = START.plusSeconds(60);

    new UrlPacer(watch, new TaskPacer())
        .probeBefore(TARGET, around(ReleaseStage.UNTOUCHED), 1, asked)
        .getFirst()
        .onReply()
        .accept(new ProbeReply.Status(200, false), asked);

    var measured = watch.measured(TARGET, ReleaseStage.ROLLING);
    assertThat(measured.wasDown()).isFalse();
    assertThat(measured.isFailing()).isEqualTo(staysFailing);
  }

  @ParameterizedTest
  @CsvSource({"00001, 01, 01, false", "00000, 01, 01, true", "00001, 0000000001, 01, true"})
  void old_tasks_that_fail_as_they_did_before_excuse_the_new_ones(
      String before, String old, String probes, boolean isWorse) {
    var url = url(FRESH, sample(before, 5), sample(old, 80), sample(probes, 80));

    assertThat(decide(ReleaseKind.CHANGE, url, 20) instanceof ReleaseDecision.Worse)
        .isEqualTo(isWorse);
  }

  @ParameterizedTest
  @CsvSource({"CHANGE, true, false", "REPETITION, true, true", "CHANGE, false, true"})
  void an_outage_that_has_failed_one_release_fails_no_release_of_another_service(
      ReleaseKind kind, boolean wasDown, boolean fails) {
    var baseline = FRESH.withFailsProbes(true).withWasDown(wasDown).withFailure(Optional.of("500"));
    var url = url(baseline, sample("1", 5), UrlSample.NONE, UrlSample.NONE);

    assertThat(decide(kind, url, 120))
        .isInstanceOf(fails ? ReleaseDecision.Worse.class : ReleaseDecision.Succeeded.class);
  }

  private static Surroundings around(ReleaseStage stage, String... oldTasks) {
    return new Surroundings(
        stage,
        TaskCoverage.READY,
        List.of("worker"),
        List.of(),
        List.of(FRESH.url()),
        List.of(oldTasks),
        START);
  }

  /// Four requests a second that repeat `period`, in which `1` is a failure.
  private static UrlSample sample(String period, int requests) {
    var sample = UrlSample.NONE;
    for (int i = 0; i < requests; i++) {
      sample = sample.with(START.plusMillis(250L * i), 1, period.charAt(i % period.length()) - '0');
    }
    return sample;
  }

  private static UrlEvidence url(
      UrlBaseline baseline, UrlSample before, UrlSample old, UrlSample probes) {
    return new UrlEvidence(
        TARGET,
        true,
        false,
        baseline,
        Interference.NONE,
        START,
        !before.hasGoodResponse(),
        false,
        before,
        old,
        probes,
        Optional.of(new ProbeReply.Status(500, false)),
        false,
        Optional.empty(),
        Optional.empty(),
        false,
        Optional.empty());
  }

  private static ReleaseDecision decide(ReleaseKind kind, UrlEvidence url, int seconds) {
    return ReleaseJudge.decide(
        new ReleaseEvidence(
            kind,
            List.of(),
            List.of(url),
            Duration.ofMinutes(2),
            START,
            true,
            START.plusSeconds(seconds)));
  }
}
