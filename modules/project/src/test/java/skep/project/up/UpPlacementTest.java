package skep.project.up;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.compose.StackSpecs;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.text.JsonText;

class UpPlacementTest {
  private static final String SPEC =
      """
      {"Name": "p_db", "Labels": {"skep.compose.mem-reservation": "%d"},
       "TaskTemplate": {"ContainerSpec": {"Image": "db"}, "Resources": %s}}
      """;
  private static final ServiceSpec EARLIER =
      ModelJson.read(
          ServiceSpec.class, SPEC.formatted(0, "{\"Reservations\": {\"MemoryBytes\": 9000000}}"));

  private static ServiceSpec deployed(long softLimit) {
    var services = new TreeMap<>(Map.of("p_db", JsonText.read(SPEC.formatted(softLimit, "{}"))));
    var specs =
        new StackSpecs("p", new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), services, List.of());
    var before = Service.created("id", Instant.EPOCH, EARLIER, Version.NONE);
    var kept = UpPlacement.withEarlierReservations(specs, List.of(before));
    return ModelJson.read(
        ServiceSpec.class, JsonText.write(kept.toValue().get("services").get("p_db")));
  }

  @Test
  void an_earlier_template_keeps_its_reservation_until_the_value_changes() {
    assertThat(deployed(9_000_000).taskTemplate()).isEqualTo(EARLIER.taskTemplate());
    assertThat(deployed(8_000_000).taskTemplate().resources().reservations().memoryBytes())
        .isZero();
  }
}
