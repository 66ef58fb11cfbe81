package skep.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.api.ApiResponse.LineSource;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.model.ModelJson;
import skep.model.Service;
import skep.protocol.SwarmEvent;

class EventLogTest {
  private static final Duration NO_WAIT = Duration.ZERO;

  private ClusterState state = ClusterState.EMPTY;
  private final EventLog log = new EventLog(state, InstantSource.fixed(SampleSwarm.T), 3);

  private void put(String id) {
    write(draft -> draft.put(SampleSwarm.service(id, id, 1)));
  }

  private void write(java.util.function.Consumer<Draft> change) {
    var draft = new Draft(state);
    change.accept(draft);
    var before = state;
    state = ((StoreFsm.Outcome.Applied) StoreFsm.apply(before, draft.batch())).state();
    log.applied(before, state, draft.batch());
  }

  private static List<String> events(Optional<List<String>> lines) {
    return lines.orElseThrow().stream()
        .map(line -> ModelJson.read(SwarmEvent.class, line))
        .map(e -> e.revision() + " " + e.action() + " " + e.kind() + " " + e.id())
        .toList();
  }

  @Test
  void a_cancelled_wait_for_a_revision_ends_without_one() throws InterruptedException {
    var isCancelled = new AtomicBoolean();
    var waiter =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                log.awaitNewer(Long.MAX_VALUE, Duration.ofDays(1), isCancelled::get);
              } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
              }
            });
    Await.await("it waits", () -> waiter.getState() == Thread.State.TIMED_WAITING);

    isCancelled.set(true);
    log.wakeWaiting();

    assertThat(waiter.join(Await.LIMIT)).isTrue();
  }

  @Test
  void changes_are_reported_in_order_with_their_object() throws InterruptedException {
    put("a");
    put("a");
    write(draft -> draft.remove(Service.KIND, "a"));

    var lines = log.since(0, false).orElseThrow().next(NO_WAIT);

    assertThat(events(lines))
        .containsExactly("1 create service a", "2 update service a", "3 remove service a");
    var event = ModelJson.read(SwarmEvent.class, lines.orElseThrow().getLast());
    assertThat(ModelJson.read(Service.class, event.object()).spec().name()).isEqualTo("a");
  }

  @Test
  void it_has_a_start_once_changes_are_missing() {
    List.of("a", "b", "c").forEach(this::put);
    assertThat(log.start()).isEmpty();

    put("d");

    assertThat(log.start()).contains(state.service("a").orElseThrow().updatedAt());
    assertThat(new EventLog(state, InstantSource.fixed(SampleSwarm.T)).start())
        .contains(SampleSwarm.T);
  }

  /// Errors of Engines have typographic quotes, labels have any language.
  @Test
  void text_beyond_ascii_arrives_as_it_was_written() throws InterruptedException {
    put("Größe ’Ā’ 蜂");

    var lines = log.since(0, false).orElseThrow().next(NO_WAIT);

    var event = ModelJson.read(SwarmEvent.class, lines.orElseThrow().getFirst());
    var service = ModelJson.read(Service.class, event.object());
    assertThat(service.spec().name()).isEqualTo("Größe ’Ā’ 蜂");
  }

  @Test
  void a_stream_goes_on_after_the_revision_it_was_asked_from() throws InterruptedException {
    put("a");
    put("b");
    var reader = log.since(1, false).orElseThrow();

    assertThat(events(reader.next(NO_WAIT))).containsExactly("2 create service b");
    assertThat(reader.next(NO_WAIT)).contains(List.of());
    put("c");
    assertThat(events(reader.next(NO_WAIT))).containsExactly("3 create service c");
  }

  @Test
  void a_revision_still_to_come_is_waited_for() throws InterruptedException {
    var reader = log.since(1, false).orElseThrow();

    put("a");
    assertThat(events(reader.next(NO_WAIT))).isEmpty();
    put("b");
    assertThat(events(reader.next(NO_WAIT))).containsExactly("2 create service b");
  }

  @Test
  void what_fell_out_is_gone_for_new_readers_and_ends_slow_ones() throws InterruptedException {
    var slow = log.since(0, false).orElseThrow();
    for (var id : List.of("a", "b", "c", "d")) {
      put(id);
    }

    assertThat(log.since(0, false)).isEmpty();
    assertThat(events(log.since(1, false).orElseThrow().next(NO_WAIT))).hasSize(3);
    assertThat(slow.next(NO_WAIT)).isEmpty();
  }

  @Test
  void a_waiting_reader_wakes_for_a_change_and_for_its_close() {
    var reader = log.since(0, false).orElseThrow();
    var first = CompletableFuture.supplyAsync(() -> next(reader));
    put("a");
    assertThat(events(first.join())).containsExactly("1 create service a");

    var second = CompletableFuture.supplyAsync(() -> next(reader));
    reader.close();
    assertThat(second.join()).isEmpty();
  }

  private static Optional<List<String>> next(LineSource reader) {
    try {
      return reader.next(Await.LIMIT);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void secrets_are_not_reported() throws InterruptedException {
    write(SampleSwarm::fill);
    var log2 = new EventLog(ClusterState.EMPTY, InstantSource.fixed(SampleSwarm.T));
    var draft = new Draft(ClusterState.EMPTY);
    SampleSwarm.fill(draft);
    log2.applied(ClusterState.EMPTY, state, draft.batch());

    var text = String.join("\n", log2.since(0, false).orElseThrow().next(NO_WAIT).orElseThrow());

    assertThat(text).contains("\"kind\":\"cluster\"").doesNotContain("token").doesNotContain("key");
  }

  @Test
  void large_objects_displace_changes_before_their_number_does() {
    var large = new EventLog(state, InstantSource.fixed(SampleSwarm.T));
    var service = SampleSwarm.service("a", "a", 0);
    var labels = new TreeMap<>(Map.of("l", "x".repeat(500_000)));
    for (int i = 0; i < 60; i++) {
      var draft = new Draft(state);
      draft.put(service.withSpec(service.spec().withLabels(labels)));
      var before = state;
      state = ((StoreFsm.Outcome.Applied) StoreFsm.apply(before, draft.batch())).state();
      large.applied(before, state, draft.batch());
    }

    assertThat(large.since(5, false)).isEmpty();
    assertThat(large.since(20, false)).isPresent();
  }
}
