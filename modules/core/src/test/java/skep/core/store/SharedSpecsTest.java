package skep.core.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec;

class SharedSpecsTest {
  /// The first level at which tasks share their specs.
  private static final int LEVEL = 5;

  private static TaskSpec spec(int number) {
    var plain = StoredObjects.spec("web", 1).taskTemplate();
    return plain.withContainerSpec(plain.containerSpec().withEnv(List.of("MARK=" + number)));
  }

  private static Service service(int version) {
    var service = StoredObjects.service("s1", "web");
    return service
        .withSpec(service.spec().withTaskTemplate(spec(version)))
        .withSpecVersion(new Version(version));
  }

  private static Task task(int number, int version) {
    return StoredObjects.task("t" + number, "n1")
        .withServiceId("s1")
        .withSpec(spec(version))
        .withSpecVersion(new Version(version));
  }

  private static Batch puts(ClusterState before, int level, List<? extends ClusterObject> objects) {
    var actions = objects.stream().<StoreAction>map(StoreAction.Put::new).toList();
    return new Batch(before.revision(), actions, List.of(), level);
  }

  private static ClusterState replayed(ClusterState before, Batch batch) {
    var read = StoreCodec.decode(StoreCodec.encode(batch, before), before);
    assertThat(read).isEqualTo(batch);
    return StoredObjects.applied(before, read);
  }

  /// Ten tasks of an earlier spec, and ten of the current one.
  private static ClusterState updated(int level) {
    var state = ClusterState.EMPTY;
    for (int version = 1; version <= 2; version++) {
      state = replayed(state, puts(state, level, List.of(service(version))));
      for (int i = 0; i < 10; i++) {
        state = replayed(state, puts(state, level, List.of(task(2 * i + version, version))));
      }
    }
    // As after scaling.
    return replayed(state, puts(state, level, List.of(service(2))));
  }

  private static int instances(ClusterState state) {
    var specs = Collections.newSetFromMap(new IdentityHashMap<TaskSpec, Boolean>());
    state.tasks().values().forEach(task -> specs.add(task.spec()));
    state.services().values().forEach(service -> specs.add(service.spec().taskTemplate()));
    return specs.size();
  }

  private static int copies(List<byte[]> chunks) {
    return chunks.stream().mapToInt(c -> new String(c, UTF_8).split("MARK=", -1).length - 1).sum();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void each_spec_is_in_memory_once_after_a_replay_and_after_a_snapshot(boolean isLarge) {
    var state = updated(isLarge ? LEVEL : LEVEL - 1);
    var snapshot = StoreCodec.snapshot(state);
    var restored = StoreCodec.restore(snapshot);

    assertThat(restored).isEqualTo(state);
    assertThat(instances(state)).isEqualTo(2);
    assertThat(instances(restored)).isEqualTo(2);
    assertThat(copies(snapshot)).as("a lower level has every copy").isEqualTo(isLarge ? 2 : 21);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, LEVEL - 1, LEVEL, Feature.OLDEST_LEVEL})
  void a_state_of_any_level_is_encoded_again_and_takes_a_new_batch(int level) {
    var old = updated(level);
    var snapshot = StoreCodec.snapshot(old);
    assertThat(StoreCodec.levelOf(snapshot.getFirst())).isEqualTo(level);
    assertThat(StoreCodec.restore(snapshot)).isEqualTo(old);

    var draft = new Draft(old);
    draft.put(task(99, 1));
    var next = replayed(old, draft.batch());

    assertThat(StoreCodec.levelOf(StoreCodec.encode(draft.batch(), old)))
        .isEqualTo(Feature.OLDEST_LEVEL);
    assertThat(next.tasks()).isEqualTo(draft.state().tasks());
    assertThat(StoreCodec.restore(StoreCodec.snapshot(next))).isEqualTo(next);
  }

  @Test
  void a_batch_omits_the_specs_that_the_state_has() {
    var state = updated(LEVEL);
    var tasks = List.of(task(1, 1), task(99, 2));

    var written = StoreCodec.encode(puts(state, LEVEL, tasks), state);

    assertThat(new String(written, UTF_8)).contains("\"Spec\":\"shared\"").doesNotContain("MARK=");
    assertThat(copies(List.of(StoreCodec.encode(puts(state, LEVEL - 1, tasks), state))))
        .isEqualTo(2);
  }

  @Test
  void a_batch_of_a_replaced_leader_is_a_conflict_and_no_damage() {
    var state = updated(LEVEL);
    var written = StoreCodec.encode(puts(state, LEVEL, List.of(task(99, 2))), state);
    var other = ClusterState.EMPTY;

    assertThat(StoreFsm.apply(other, StoreCodec.decode(written, other)))
        .isInstanceOf(StoreFsm.Outcome.Conflict.class);
    assertThatThrownBy(() -> StoreCodec.decode(written, other.withRevision(state.revision())))
        .hasMessage("task t99 has no spec");
  }

  /// Also with specs that differ from what their version suggests, and with removals in between.
  @Test
  void random_batches_and_their_snapshots_read_back() {
    IntStream.range(0, 20).mapToObj(Random::new).forEach(SharedSpecsTest::readsBack);
  }

  private static void readsBack(Random random) {
    var state = ClusterState.EMPTY;
    for (int round = 0; round < 15; round++) {
      var actions = new ArrayList<StoreAction>();
      for (int number = 0; number < 6; number++) {
        int version = 1 + random.nextInt(3);
        actions.add(
            switch (random.nextInt(8)) {
              case 0 -> new StoreAction.Put(service(version));
              case 1 -> new StoreAction.Remove(Service.KIND, "s1");
              case 2 -> new StoreAction.Remove(Task.KIND, "t" + number);
              case 3 -> new StoreAction.Put(task(number, version).withSpec(spec(9)));
              default -> new StoreAction.Put(task(number, version));
            });
      }
      state = replayed(state, new Batch(state.revision(), actions, List.of(), LEVEL));
      assertThat(StoreCodec.restore(StoreCodec.snapshot(state))).isEqualTo(state);
    }
  }
}
