package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.health.EventLine;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;
import skep.model.Service;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;

/// The text for changes that were made before the dashboard was opened: it does not know what was
/// before.
final class PastEventsTest {
  @Test
  void the_creation_of_a_service_is_reported_once() {
    var model = SampleSwarm.dashboard(new Size(100, 30));
    var web = model.swarm().objects().service("s-web").orElseThrow();
    var later = web.withUpdatedAt(web.createdAt().plusSeconds(60));

    assertThat(eventText(model, web)).isEqualTo("created");
    assertThat(eventText(model, later)).isEqualTo("changed");
  }

  @Test
  void a_node_has_joined_before_it_is_ready_and_is_called_by_its_name() {
    var model = SampleSwarm.dashboard(new Size(100, 30));
    var ready = model.swarm().objects().node("m1").orElseThrow().withUpdatedAt(Instant.EPOCH);
    var joined =
        ready
            .withDescription(NodeDescription.UNKNOWN)
            .withStatus(new NodeStatus(NodeState.UNKNOWN, "", ""))
            .withUpdatedAt(ready.createdAt());

    var after =
        SampleSwarm.withNews(
            model,
            new SwarmNews.Past(change(joined), Optional.empty()),
            new SwarmNews.Past(change(ready), Optional.of(joined)));

    var events = after.swarm().events();
    assertThat(events.subList(events.size() - 2, events.size()))
        .extracting(line -> line.subject() + " " + line.text() + " " + line.tone())
        .containsExactly("m1 joined as a manager GOOD", "m1 ready GOOD");
  }

  private static ObjectChange change(Node node) {
    return new ObjectChange(1, Instant.EPOCH, false, node, "");
  }

  private static String eventText(DashModel model, Service service) {
    var change = new ObjectChange(1, Instant.EPOCH, false, service, "");
    var after = SampleSwarm.withNews(model, new SwarmNews.Past(change, Optional.empty()));
    return after.swarm().events().stream()
        .filter(line -> line.subject().equals("web"))
        .map(EventLine::text)
        .filter(text -> text.equals("created") || text.equals("changed"))
        .findFirst()
        .orElse("");
  }
}
