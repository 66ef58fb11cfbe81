package skep.project.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.common.Pacer;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;

class ReceiverChoiceTest implements Pacer {
  private static final String SILENT = "node a: " + NodeAbility.ENGINE_SILENT.reason();

  private final TreeMap<String, String> failures = new TreeMap<>();
  private final List<String> tried = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private Duration waited = Duration.ZERO;
  private Runnable duringPause = () -> {};

  private static Node node(String id, String description) {
    return ModelJson.read(
        Node.class,
        "{'ID':'%s','Spec':{},'Status':{'State':'ready'},'Description':{%s}}"
            .formatted(id, description)
            .replace('\'', '"'));
  }

  private String deliver(Node... nodes) throws IOException {
    return new ReceiverChoice(this, _ -> List.of(nodes), warnings::add)
        .deliver(node -> {
          tried.add(node.id());
          if (failures.containsKey(node.id())) {
            throw new IOException(failures.get(node.id()));
          }
        })
        .id();
  }

  @Test
  void a_silent_or_full_node_passes_its_turn_at_once() throws IOException {
    failures.put("a", SILENT);
    failures.put("b", "node b: docker load: no space left on device");

    assertThat(deliver(node("a", ""), node("b", ""), node("c", ""))).isEqualTo("c");
    assertThat(waited).isZero();
  }

  @Test
  void another_failure_ends_the_push() {
    failures.put("a", "layer is corrupt");

    assertThatThrownBy(() -> deliver(node("a", ""), node("b", ""))).hasMessage("layer is corrupt");
  }

  @Test
  void the_only_node_is_awaited() throws IOException {
    failures.put("a", SILENT);
    duringPause = failures::clear;

    assertThat(deliver(node("a", ""))).isEqualTo("a");
    assertThat(warnings).containsExactly("waiting up to 5 minutes for " + SILENT);
  }

  @Test
  void the_wait_has_a_deadline() {
    assertThatThrownBy(() -> deliver(node("a", "'SkepEngineOutage':'silent'"))).hasMessage(SILENT);
    assertThat(waited).isEqualTo(Duration.ofMinutes(5));
    assertThat(tried).isEmpty();
  }

  @Override
  public Instant now() {
    return Instant.EPOCH.plus(waited);
  }

  @Override
  public void pause(Duration length) {
    waited = waited.plus(length);
    duringPause.run();
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }
}
