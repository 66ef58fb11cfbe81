package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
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
        .withAuthor(Optional.of(new Author("root", "", "m1").claiming(person)));
  }

  @Test
  void a_change_names_its_kind_and_its_person_and_only_a_deploy_has_the_mark() {
    var model = SampleSwarm.dashboard(new Size(100, 30));
    var changes =
        List.of(
            change("ann", "secret", "restic", "create"),
            change("ann", "cluster", "default", "update", "SkepWebhook added"),
            change("ann", "service", "web", "update", "Env.A added"),
            change("ann", "node", "n4", "update", "Availability: active -> drain"),
            change("ann", "node", "n4", "update", "Availability: drain -> active"),
            change("bob", "service", "web", "scale", "Replicas: 1 -> 2"));
    var data =
        new RecordedData(
            TimeKeys.query(model),
            List.of(),
            Optional.empty(),
            List.of(),
            changes,
            new TreeMap<>(),
            true,
            "");

    var rows = SampleSwarm.after(model, new DashEvent.RecordRead(data)).sight();

    assertThat(TimelineTable.moments(rows, ""))
        .map(row -> row.mark() + " " + row.name() + "  " + row.text())
        .containsExactly(
            "· restic  secret created, by ann as root@m1",
            "· default  swarm updated: webhook added, by ann as root@m1",
            "▲ web  service updated: environment A added, by ann as root@m1",
            "· n4  node updated: availability drain -> active, and 1 other change, by ann as root@m1",
            "· web  service scaled: replicas 1 -> 2, by bob as root@m1");
  }
}
