package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Deployment;
import skep.model.ModelJson;
import skep.model.RevisionSource;
import skep.protocol.RevisionInfo;

final class RecordPollerTest {
  @ParameterizedTest
  @CsvSource({"running, true", "failed, true", "succeeded, false"})
  void revisions_are_read_again_soon_until_the_last_has_succeeded(String verdict, boolean isSoon) {
    var time = "\"2026-01-01T00:00:00Z\"";
    var deployment =
        ModelJson.read(
            Deployment.class,
            """
            {"ID":"shop.1","Version":{"Index":1},"Stack":"shop","Cause":"files","StartedAt":%s,"Verdict":"%s"}\
            """
                .formatted(time, verdict));
    var revision =
        new RevisionInfo(
            1,
            Instant.EPOCH,
            List.of(),
            RevisionSource.NONE,
            0,
            Optional.of(deployment),
            Optional.empty());

    assertThat(RecordPoller.keptFor(List.of(revision)).toSeconds() < 60).isEqualTo(isSoon);
  }
}
