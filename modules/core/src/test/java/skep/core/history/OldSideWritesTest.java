package skep.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleGroup;
import skep.core.reconcile.World;
import skep.model.HomeBuilder;
import skep.model.KeptWrites;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;

final class OldSideWritesTest {
  private final World world = new World().nodes("n1");

  @ParameterizedTest
  @ValueSource(strings = {"a", "known30a", "z"})
  void a_volume_that_the_recovered_swarm_lacks_is_reported_among_many_known_ones(String lacking) {
    createVolume(lacking);
    for (int i = 0; i < 3 * OldSideWrites.LISTED_MAX; i++) {
      createVolume("known" + i);
    }
    var reports = OldSideWrites.held(world.state(), SampleGroup.alone(), world.now());
    world.remove(Volume.KIND, lacking);

    assertThat(stored(reports).volumes()).containsExactly(lacking);
  }

  @Test
  void no_report_and_no_stored_list_exceeds_the_limit() {
    var names = IntStream.range(10, 70).mapToObj(i -> "v" + i).toList();
    names.forEach(this::createVolume);
    var reports = OldSideWrites.held(world.state(), SampleGroup.alone(), world.now());
    names.forEach(name -> world.remove(Volume.KIND, name));

    assertThat(reports).extracting(it -> it.volumes().size()).containsExactly(25, 25, 10);
    assertThat(stored(reports).volumes()).isEqualTo(names.subList(0, OldSideWrites.LISTED_MAX));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, OldSideWrites.LISTED_MAX})
  void a_full_list_stays_when_its_volumes_get_a_home_because_others_may_be_unlisted(int found) {
    var names = IntStream.range(10, 70).mapToObj(i -> "v" + i).toList();
    var kept = storedAsLacked(names);

    names.subList(0, found).forEach(this::createVolume);

    assertThat(OldSideWrites.lacked(world.state(), kept).map(KeptWrites::volumes))
        .contains(kept.volumes());
  }

  @Test
  void a_short_list_loses_each_volume_that_gets_a_home() {
    var kept = storedAsLacked(List.of("a", "b"));

    createVolume("a");
    assertThat(OldSideWrites.lacked(world.state(), kept).map(KeptWrites::volumes))
        .contains(List.of("b"));
    createVolume("b");
    assertThat(OldSideWrites.lacked(world.state(), kept)).isEmpty();
  }

  private KeptWrites storedAsLacked(List<String> names) {
    names.forEach(this::createVolume);
    var reports = OldSideWrites.held(world.state(), SampleGroup.alone(), world.now());
    names.forEach(name -> world.remove(Volume.KIND, name));
    return stored(reports);
  }

  private KeptWrites stored(List<KeptWrites> reports) {
    reports.forEach(it -> OldSideWrites.lacked(world.state(), it).ifPresent(world::put));
    return world.state().object(KeptWrites.KIND, "n1").orElseThrow();
  }

  private void createVolume(String name) {
    var home =
        HomeBuilder.builder()
            .nodeId("n1")
            .nodeName("n1")
            .marker(new Marker(name, 1))
            .state(HomeState.EXISTING)
            .since(world.now())
            .build();
    world.put(Volume.named(name, world.now()).withHomes(List.of(home)));
  }
}
