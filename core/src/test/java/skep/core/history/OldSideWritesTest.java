package skep.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.reconcile.World;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;

final class OldSideWritesTest {
  private final World world = new World().nodes("n1");

  @Test
  void a_volume_that_the_old_side_has_created_is_reported_beside_many_known_ones() {
    for (int i = 0; i < OldSideWrites.LISTED_MAX; i++) {
      createVolume("known" + i);
    }
    var recovered = world.state();
    createVolume("late");

    var held = OldSideWrites.held(world.state(), SampleGroup.alone(), world.now()).getFirst();

    assertThat(OldSideWrites.lacked(recovered, held).orElseThrow().volumes())
        .containsExactly("late");
  }

  private void createVolume(String name) {
    var home =
        new Home(
            "n1",
            "n1",
            new Marker(name, 1),
            HomeState.EXISTING,
            List.of(),
            false,
            false,
            world.now());
    world.put(Volume.named(name, world.now()).withHomes(List.of(home)));
  }
}
