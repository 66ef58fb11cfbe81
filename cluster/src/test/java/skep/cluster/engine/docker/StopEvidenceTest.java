package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Event;
import com.github.dockerjava.api.model.EventActor;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The container starts at second 100 and exits at 1000. An event is `ACTION:SIGNAL:SECOND`.
final class StopEvidenceTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          docker stop                         | 50   | kill:15:999 die::1000              | STOPPED
          docker kill                         | 50   | kill:9:1000 die::1000              | STOPPED
          a stop whose signal is forgotten    | 50   | die::1000 stop::1000               | STOPPED
          a stop by SIGUSR1                   | 50   | kill:10:999 die::1000 stop::1000   | STOPPED
          kill -s HUP                         | 50   | kill:1:999 die::1000               | SIGNALLED
          a crash                             | 50   | die::1000                          | NONE
          a kill for memory                   | 50   | oom::1000 die::1000                | NONE
          a crash long after SIGTERM          | 50   | kill:15:200 die::1000              | NONE
          a crash after an earlier stop       | 50   | kill:15:90 stop::91 die::1000      | NONE
          a reboot or a restart of the Engine | 1100 | start::1200                        | NONE
          an Engine that returns from a crash | 1001 | kill:15:999 die::1000 stop::1000   | NONE
          """)
  void only_a_clients_stop_counts(
      String name, long engineStart, String events, StopEvidence expected) {
    var own = Stream.of(events.split(" ", -1)).map(StopEvidenceTest::event).toList();

    var evidence =
        StopEvidence.of(
            own,
            Instant.ofEpochSecond(100),
            Instant.ofEpochSecond(1000),
            Optional.of(Instant.ofEpochSecond(engineStart)));

    assertThat(evidence).as(name).isEqualTo(expected);
  }

  private static Event event(String text) {
    var parts = text.split(":", -1);
    return new Event()
        .withAction(parts[0])
        .withEventActor(new EventActor().withAttributes(Map.of("signal", parts[1])))
        .withTimenano(TimeUnit.SECONDS.toNanos(Long.parseLong(parts[2])));
  }
}
