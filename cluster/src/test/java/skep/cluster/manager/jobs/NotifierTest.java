package skep.cluster.manager.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.MemoryStore;
import skep.cluster.manager.StoreException;
import skep.cluster.manager.jobs.Notifier.Delivery;
import skep.cluster.sim.SimScheduler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.health.problems.SwarmReports;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.Webhook;
import skep.model.Webhook.Notice;

/// Notices reach their receiver, whatever happens to it and to the leader.
final class NotifierTest {
  private static final String DOWN =
      "node gamma is down: no heartbeat. Start gamma if you can, and wait for it: `skep node wait gamma`. If the host of gamma runs, repair it over SSH: `skep bootstrap apply`.";
  private static final Duration MOMENT = Duration.ofSeconds(30);

  private final SimScheduler world = new SimScheduler(1);
  private final AtomicInteger ids = new AtomicInteger();
  private final List<Notice> got = new ArrayList<>();

  private final List<Instant> times = new ArrayList<>();

  /// How often the receiver was asked.
  private int requests;

  /// What the receiver answers; empty: it takes everything.
  private String problem = "";

  private boolean isSilent;
  private boolean isRejecting;
  private Duration retryAfter = Duration.ZERO;
  private MemoryStore store = leader(sample());

  private static ClusterState sample() {
    var draft = new Draft(ClusterState.EMPTY);
    SampleSwarm.fill(draft);
    draft.put(Webhook.of("http://hook/secret", SampleSwarm.T, 1));
    return ((StoreFsm.Outcome.Applied) StoreFsm.apply(ClusterState.EMPTY, draft.batch())).state();
  }

  /// A manager that leads from now on, with what is in the log.
  private MemoryStore leader(ClusterState log) {
    var loop = world.process("n1");
    var own = new MemoryStore(loop, log);
    var leader = new LeaderLoop(loop, own, () -> "id" + ids.incrementAndGet());
    new Notifier(
            loop,
            own,
            leader,
            this::send,
            () -> "id" + ids.incrementAndGet(),
            () -> CompletableFuture.completedFuture(SwarmReports.NONE))
        .start();
    own.lead();
    return own;
  }

  private CompletableFuture<Delivery> send(String url, Notice notice) {
    requests++;
    times.add(world.now());
    if (isSilent) {
      return new CompletableFuture<>();
    }
    got.add(notice);
    return CompletableFuture.completedFuture(
        problem.isEmpty() ? new Delivery("") : new Delivery(problem, isRejecting, retryAfter));
  }

  private void lose(String node) {
    store.write(draft -> {
      var lost = draft.state().object(Node.KIND, node).orElseThrow();
      draft.put(lost.withStatus(new NodeStatus(NodeState.DOWN, "no heartbeat", "")));
    });
  }

  private Webhook webhook() {
    return store.state().object(Webhook.KIND, Webhook.ID).orElseThrow();
  }

  private List<String> texts() {
    return got.stream().map(Notice::text).toList();
  }

  @Test
  void a_notice_arrives_once_and_is_forgotten() {
    lose("w1");
    world.runFor(MOMENT);

    assertThat(texts()).containsExactly(DOWN);
    assertThat(webhook().waiting()).isEmpty();
    long written = store.state().revision();
    world.runFor(MOMENT);
    assertThat(store.state().revision()).isEqualTo(written);
  }

  @Test
  void a_receiver_that_fails_gets_the_same_notice_again_with_longer_pauses() {
    problem = "it answers with status 500";
    lose("w1");
    world.runFor(Duration.ofMinutes(30));

    assertThat(requests).isBetween(8, 16);
    assertThat(got.stream().map(Notice::id).distinct()).hasSize(1);
    assertThat(webhook().problem()).isEqualTo(problem);

    problem = "";
    world.runFor(Duration.ofMinutes(6));
    assertThat(webhook().waiting()).isEmpty();
    assertThat(webhook().problem()).isEmpty();
  }

  @Test
  void setting_the_same_address_again_forgets_its_failures_and_tries_at_once() {
    problem = "it answers with status 500";
    lose("w1");
    world.runFor(Duration.ofMinutes(30));
    problem = "";
    var first = new Notice("first", "again", SampleSwarm.T, "", Webhook.SET_EVENT, "swarm", "", "");

    store.write(draft ->
        draft.put(Webhook.of("http://hook/secret", SampleSwarm.T, 1).withMore(List.of(first))));
    world.runFor(Duration.ofSeconds(3));

    assertThat(texts()).contains("first");
    assertThat(webhook().problem()).isEmpty();
  }

  @Test
  void a_new_leader_sends_what_the_old_one_had_not_written_down() {
    lose("w1");
    world.runFor(Duration.ofSeconds(2));
    assertThat(webhook().waiting()).isEmpty();

    store = leader(store.state());
    world.runFor(MOMENT);

    assertThat(texts()).contains(DOWN);
  }

  @Test
  void a_new_leader_sends_what_the_old_one_was_sending_under_the_same_id() {
    isSilent = true;
    lose("w1");
    world.runFor(MOMENT);
    var id = webhook().waiting().getFirst().id();
    assertThat(requests).isEqualTo(1);

    isSilent = false;
    store = leader(store.state());
    world.runFor(MOMENT);

    assertThat(got.stream().map(Notice::id)).containsExactly(id);
  }

  @Test
  void the_leader_goes_on_while_a_receiver_is_silent() {
    isSilent = true;
    lose("w1");
    world.runFor(MOMENT);
    lose("n2");
    world.runFor(MOMENT);

    assertThat(webhook().waiting()).hasSize(2);
  }

  @Test
  void a_write_that_fails_is_done_again() {
    lose("w1");
    store.failures.add(new StoreException.OutcomeUnknown("quorum lost"));
    world.runFor(MOMENT);

    assertThat(store.failures).isEmpty();
    assertThat(texts()).containsExactly(DOWN);
  }

  @Test
  void a_notice_that_is_always_rejected_is_dropped_and_the_next_one_arrives() {
    problem = "it answers with status 400";
    isRejecting = true;
    lose("w1");
    world.runFor(Duration.ofMinutes(2));
    assertThat(requests).isEqualTo(6);
    assertThat(webhook().waiting()).isEmpty();
    assertThat(webhook().problem()).isEqualTo(problem + "; a notice was dropped");

    problem = "";
    got.clear();
    lose("n2");
    world.runFor(MOMENT);
    assertThat(got).extracting(Notice::object).containsExactly("n2");
    assertThat(webhook().problem()).isEmpty();
  }

  @Test
  void retry_after_is_obeyed() {
    problem = "it answers with status 429";
    retryAfter = Duration.ofMinutes(10);
    lose("w1");
    world.runFor(retryAfter);
    assertThat(requests).isEqualTo(1);
    world.runFor(MOMENT);
    assertThat(requests).isEqualTo(2);
  }

  @Test
  void a_burst_is_sent_in_order_with_one_notice_a_second() {
    store.write(draft ->
        draft.put(webhook().withMore(Stream.of("a", "b", "c").map(this::notice).toList())));
    world.runFor(MOMENT);

    assertThat(texts()).containsExactly("a", "b", "c");
    for (int i = 1; i < times.size(); i++) {
      assertThat(Duration.between(times.get(i - 1), times.get(i)).toMillis())
          .isBetween(1000L, 1500L);
    }
  }

  private Notice notice(String event) {
    return new Notice(event, event, SampleSwarm.T, "", event, "swarm", "", "");
  }

  @Test
  void the_webhook_fails_only_when_retries_have_failed_for_a_while() {
    problem = "it answers with status 502";
    store.write(draft -> draft.put(webhook().withMore(List.of(notice("a")))));
    world.runFor(Duration.ofSeconds(50));
    assertThat(requests).isGreaterThan(3);
    assertThat(webhook().problem()).isEmpty();

    world.runFor(MOMENT);
    assertThat(webhook().problem()).isEqualTo(problem);

    store = leader(store.state());
    world.runFor(MOMENT);
    assertThat(webhook().problem()).as("a new leader's first retries").isEqualTo(problem);
  }

  @Test
  void a_new_webhook_fails_with_its_first_attempt() {
    problem = "no address is known for its host";
    store.write(draft -> draft.put(webhook().withMore(List.of(notice(Webhook.SET_EVENT)))));
    world.runFor(Duration.ofSeconds(3));

    assertThat(webhook().problem()).isEqualTo(problem);
  }
}
