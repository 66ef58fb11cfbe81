package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.problems.Incident;
import skep.health.problems.PastProblem;
import skep.model.Cluster;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.HistoryEntry.EntryType;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.lists.DashRows;
import skep.tui.lists.RecordedData;
import skep.tui.lists.TimelineTable;

final class TimelineTest {
  private static HistoryEntry change(
      String person, String kind, String name, String action, String... details) {
    return SampleShop.history()
        .entries()
        .getFirst()
        .withObjectKind(kind)
        .withName(name)
        .withAction(action)
        .withDetails(List.of(details))
        .withAuthor(Optional.of(Author.of("root", "", "m1").claiming(person)));
  }

  @Test
  void a_change_names_its_kind_and_its_person_and_only_a_deploy_has_the_mark() {
    var changes =
        List.of(
            change("ann", "secret", "restic", "create"),
            change("ann", "cluster", "default", "update", "SkepWebhook added"),
            change("ann", "service", "web", "update", "Env.A added"),
            change("ann", "node", "n4", "update", "Availability: active -> drain"),
            change("ann", "node", "n4", "update", "Availability: drain -> active"),
            change("bob", "service", "web", "scale", "Replicas: 1 -> 2"));

    var rows = recorded(List.of(), changes);

    assertThat(TimelineTable.moments(rows, ""))
        .map(row -> row.mark() + " " + row.name() + "  " + row.text())
        .containsExactly(
            "· restic  secret created, by ann as root@m1",
            "· default  swarm updated: webhook added, by ann as root@m1",
            "▲ web  service updated: environment A added, by ann as root@m1",
            "· n4  node updated: availability drain -> active, and 1 other change, by ann as root@m1",
            "· web  service scaled: replicas 1 -> 2, by bob as root@m1");
  }

  /// The incident covers minutes 10 and 11. An expected row begins with `START:LENGTH` in minutes.
  @ParameterizedTest
  @CsvSource({
    "DISCONNECTED, 11, 10:2 ✖ DOWN: heartbeat failure",
    "DISCONNECTED, 12, 10:3 ✖ DOWN: heartbeat failure",
    "STALLED, 12, 10:3 ✖ DOWN: heartbeat failure",
    "DOWN: db waits, 10, 10:2 ✖ DOWN: db waits",
    "DOWN: db waits, 9, 9:3 ✖ DOWN: db waits",
    "DISCONNECTED, 13, 13:0 ✖ DOWN: heartbeat failure|10:2 ◐ DISCONNECTED",
    "DISCONNECTED, 8, 10:2 ◐ DISCONNECTED|8:0 ✖ DOWN: heartbeat failure"
  })
  void one_outage_of_a_node_is_one_row(String cause, int minuteOfDown, String expected) {
    var problem = new PastProblem("node", "n4", !cause.equals("DISCONNECTED"), cause, List.of());
    var incident = new Incident(Instant.ofEpochSecond(600), Instant.ofEpochSecond(720), problem);
    var at = Instant.ofEpochSecond(60L * minuteOfDown + 5);
    var down =
        change("", "node", "n4", "down", "heartbeat failure")
            .withType(EntryType.FAILURE)
            .withTime(at)
            .withLastTime(at)
            .withCount(1);

    assertThat(TimelineTable.moments(recorded(List.of(incident), List.of(down)), ""))
        .map(row ->
            "%d:%d %s %s"
                .formatted(
                    row.since().getEpochSecond() / 60,
                    row.length().toMinutes(),
                    row.mark(),
                    row.text()))
        .containsExactly(expected.split("\\|"));
  }

  @ParameterizedTest
  @CsvSource({"605, 1", "599, 1", "300, 2"})
  void a_lost_quorum_is_one_row(int secondOfLoss, int rows) {
    var problem = new PastProblem("manager", "quorum", true, "no leader", List.of());
    var incident = new Incident(Instant.ofEpochSecond(600), Instant.ofEpochSecond(720), problem);
    var at = Instant.ofEpochSecond(secondOfLoss);
    var lost =
        change("", Cluster.KIND.word(), "default", "quorum lost", "the managers had no leader")
            .withType(EntryType.FAILURE)
            .withTime(at)
            .withLastTime(at);

    assertThat(TimelineTable.moments(recorded(List.of(incident), List.of(lost)), "")).hasSize(rows);
  }

  private static DashRows recorded(List<Incident> incidents, List<HistoryEntry> changes) {
    var model = SampleSwarm.dashboard(new Size(100, 30));
    var data =
        new RecordedData(
            TimeKeys.query(model),
            List.of(),
            Optional.empty(),
            incidents,
            changes,
            new TreeMap<>(),
            "");
    return SampleSwarm.after(model, new DashEvent.RecordRead(data)).dashRows();
  }
}
