package skep.core.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;

final class DirtyVolumesTest {
  /// `up` writes its notes volume by volume, so each must not cost a pass over all volumes.
  @ParameterizedTest
  @CsvSource({
    "skep.compose.project, data",
    "skep.compose.mounts, data",
    "skep.standby, data other",
    "skep.scratch, data other"
  })
  void only_a_setting_concerns_other_volumes(String label, String dirty) {
    var volume = Volume.named("data", Instant.EPOCH);
    var first = new Draft(ClusterState.EMPTY);
    first.put(volume);
    first.put(Volume.named("other", Instant.EPOCH));
    var second = new Draft(first.state());
    var labels = new TreeMap<>(Map.of(label, "true"));
    second.put(volume.withSpec(new VolumeSpec("", new TreeMap<>(), labels)));

    assertThat(Dirty.of(first.state(), second.state(), second.batch()).volumes())
        .containsExactly(dirty.split(" "));
  }
}
