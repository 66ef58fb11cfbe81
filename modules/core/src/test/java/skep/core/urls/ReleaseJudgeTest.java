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
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.WebPorts.Expectation;
import skep.model.UrlBaselineBuilder;

/// The rules and words that the table of applications does not reach. Each case has one URL whose
/// service is unchanged, and all services run.
class ReleaseJudgeTest {
  private static final Instant START = Instant.EPOCH;

  /// Four requests a second that repeat `period`, in which `1` is a failure; `-` is no request.
  private static UrlSample sample(String period, int seconds) {
    var sample = UrlSample.NONE;
    for (int i = 0; i < 4 * seconds && !period.equals("-"); i++) {
      sample = sample.with(START.plusMillis(250L * i), 1, period.charAt(i % period.length()) - '0');
    }
    return sample;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # kind     | URL      | before | other  | probes | visits | s   | decision
          CHANGE     | route    | good   | NONE   | 0      | 0      | 3   | its URL answered, and so did 12 of 12 requests
          CHANGE     | route    | good   | NONE   | 0      | -      | 5   | its URL answered; no visitors came
          CHANGE     | port     | good   | NONE   | 0      | -      | 5   | its URL answered; skep does not see the requests of a published port
          CHANGE     | route    | good   | NONE   | 01     | -      | 9   | WaitUntil
          CHANGE     | route    | good   | NONE   | 01     | -      | 14  | skep.compose.check-url=false on proxy
          CHANGE     | route    | good   | OUTAGE | 01     | -      | 60  | WaitUntil
          CHANGE     | route    | good   | OUTAGE | 01     | -      | 150 | its URL answered; no visitors came
          CHANGE     | route    | good   | OUTAGE | -      | -      | 120 | does not work after 2m0s
          CHANGE     | optional | good   | NONE   | -      | -      | 120 | does not work after 2m0s
          CHANGE     | optional | down   | NONE   | -      | -      | 1   | http://shop.test was down before this release, and still is: it answers with status 500
          CHANGE     | route    | down   | NONE   | -      | -      | 1   | http://shop.test was down before this release, and still is: it answers with status 500
          CHANGE     | route    | good   | NONE   | 0      | 01     | 14  | skep.compose.compare=false on proxy
          CHANGE     | route    | burst  | NONE   | 0      | 001    | 16  | WaitUntil
          CHANGE     | route    | burst  | NONE   | 0      | 001    | 20  | 26 of 78 requests failed, and 12 of 2000 with the last good release
          CHANGE     | route    | burst  | NONE   | 0      | 000001 | 33  | WaitUntil
          CHANGE     | route    | burst  | NONE   | 0      | 000001 | 38  | 25 of 147 requests failed, and 12 of 2000 with the last good release
          CHANGE     | route    | failed | NONE   | 0      | 01     | 14  | 28 of 55 requests failed, and 0 of 100 with the last good release
          CHANGE     | route    | failed | NONE   | 0      | -      | 29  | WaitUntil
          CHANGE     | route    | failed | NONE   | 0      | -      | 30  | its URL answered; no visitors came
          REPETITION | route    | failed | NONE   | 0      | -      | 30  | too few came to show a change
          REPETITION | route    | failed | NONE   | 0      | 0      | 5   | its URL answered, and so did 20 of 20 requests
          ROLLBACK   | route    | failed | NONE   | 0      | -      | 5   | its URL answered; no visitors came
          """)
  void it_decides(
      ReleaseKind kind,
      String type,
      String before,
      Interference other,
      String probes,
      String visits,
      int seconds,
      String expected) {
    var target =
        new UrlTarget(
            "proxy",
            "http://shop.test",
            Optional.empty(),
            80,
            new ProbeRequest(
                "shop.test", "", "/", "http", ProbeProtocol.PLAIN, ProbeRequest.PathKind.URL),
            type.equals("port") ? Expectation.STANDARD : Expectation.ROUTE,
            true,
            false,
            List.of());
    var url =
        new UrlEvidence(
            target,
            !type.equals("optional"),
            false,
            UrlBaselineBuilder.builder()
                .url(target.name())
                .requests(100)
                .failsVisitors(before.equals("failed"))
                .build()
                .withRequests(before.equals("burst") ? 2000 : 100)
                .withFailed(before.equals("burst") ? 12 : 0)
                .withFailure(
                    Optional.of("it answers with status 500").filter(_ -> before.equals("down"))),
            other,
            START,
            before.equals("down"),
            false,
            sample(before.equals("down") ? "1" : "0", 1),
            UrlSample.NONE,
            sample(probes, seconds),
            probes.equals("0") ? Optional.empty() : Optional.of(new ProbeReply.Status(500, false)),
            false,
            Optional.empty(),
            Optional.of(sample(visits, seconds)),
            !visits.equals("-"),
            Optional.empty());
    var evidence =
        new ReleaseEvidence(
            kind,
            List.of(),
            List.of(url),
            Duration.ofMinutes(2),
            START,
            true,
            START.plusSeconds(seconds));

    switch (ReleaseJudge.decide(evidence)) {
      case ReleaseDecision.Succeeded(var reason) -> assertThat(reason).isEqualTo(expected);
      case ReleaseDecision.Worse worse -> {
        assertThat(expected).doesNotContain("answered");
        assertThat(worse.reason() + worse.hint()).contains(expected);
      }
      case ReleaseDecision open ->
          assertThat(open.getClass().getSimpleName()).isEqualToIgnoringCase(expected);
    }
  }
}
