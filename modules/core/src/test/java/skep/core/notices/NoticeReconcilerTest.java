package skep.core.notices;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.client.RouteInfo;
import skep.core.notices.NoticeReconciler.TroubleChange;
import skep.core.reconcile.World;
import skep.health.ServiceHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterObject;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.DeploymentBuilder;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Webhook;
import skep.model.Webhook.Notice;

class NoticeReconcilerTest {
  private static final Duration MOMENT = Duration.ofSeconds(5);

  private final World world = new World();
  private SortedMap<String, TroubleChange> changes = new TreeMap<>();
  private int made;

  @BeforeEach
  void fill() {
    world.nodes("n1", "n2").service("web", 2).run();
    world.put(Webhook.of("http://hook", world.now(), world.state().revision()));
  }

  /// The notices that are sent while `time` passes.
  private String during(Duration time) {
    var end = world.now().plus(time);
    var before = webhook().waiting();
    while (world.now().isBefore(end)) {
      world.pass(Duration.ofSeconds(1));
      reconcile();
    }
    return webhook().waiting().stream()
        .filter(notice -> !before.contains(notice))
        .map(Notice::text)
        .collect(joining("\n"));
  }

  private void reconcile() {
    var plan =
        NoticeReconciler.plan(
            world.state(),
            webhook(),
            changes,
            world.now(),
            () -> "notice" + ++made,
            services ->
                ProblemList.of(
                    services,
                    world.state().nodes().values(),
                    world.state().all(Certificate.KIND).values(),
                    SwarmReports.NONE,
                    world.now()));
    changes = plan.changes();
    if (!plan.webhook().equals(webhook())) {
      world.put(plan.webhook());
    }
  }

  @Test
  void a_full_disk_is_reported_once_with_what_helps_and_so_is_its_end() {
    var node = world.state().node("n1").orElseThrow();

    world.put(node.withDescription(node.description().withFullDisk(Optional.of("/data"))));
    assertThat(during(Duration.ofMinutes(1)))
        .startsWith("node n1 has a nearly full disk at /data: `skep node df`")
        .hasLineCount(1);

    world.put(node);
    assertThat(during(Duration.ofMinutes(1))).isEqualTo("node n1 has free disk space again");
  }

  @Test
  void the_verdict_of_a_deployment_is_reported_once_with_its_duration() {
    var running =
        DeploymentBuilder.builder()
            .id("shop.1")
            .stack("shop")
            .revision(3)
            .source(new RevisionSource("1a2b3c4d5e", false, "Ann", false, Optional.empty()))
            .startedAt(world.now())
            .cause(DeploymentCause.FILES)
            .verdict(DeploymentVerdict.RUNNING)
            .build();
    world.put(running);
    assertThat(during(MOMENT)).isEmpty();

    world.put(
        running
            .withVerdict(DeploymentVerdict.FAILED)
            .withEndedAt(Optional.of(world.now()))
            .withReason("shop_web: exit 1"));

    assertThat(during(MOMENT))
        .isEqualTo("shop: release 3 (1a2b3c4 by Ann) failed after 5s: shop_web: exit 1");
    assertThat(webhook().waiting().getLast().event()).isEqualTo("deployment-failed");
  }

  private Webhook webhook() {
    return world.state().object(Webhook.KIND, Webhook.ID).orElseThrow();
  }

  /// The task that runs in the slot fails, and the next one runs.
  private void fail(int slot) {
    var task =
        world.state().tasksOfService("web").values().stream()
            .filter(each -> each.isLive() && each.slot() == slot)
            .findFirst()
            .orElseThrow();
    world.report(task.id(), TaskState.FAILED, "task: non-zero exit (3)");
    world.settle();
  }

  @Test
  void a_healthy_swarm_tells_nothing() {
    assertThat(during(Duration.ofMinutes(2))).isEmpty();
  }

  @Test
  void one_failure_that_is_fixed_at_once_is_not_reported() {
    fail(1);
    assertThat(during(MOMENT)).isEmpty();
    world.run();
    assertThat(during(Duration.ofMinutes(2))).isEmpty();
  }

  @Test
  void a_service_that_fails_again_and_again_is_reported_once_and_so_is_its_recovery() {
    var notices = "";
    for (int i = 0; i < 8; i++) {
      fail(1);
      fail(2);
      notices += during(Duration.ofSeconds(6L << i));
      world.run();
      notices += during(Duration.ofSeconds(1));
    }
    assertThat(notices)
        .isEqualTo(
            "service web fails: exited 3 times (code 3) (0/2 tasks run). Read its log, fix the error, and deploy again: `skep service logs web`.");

    assertThat(during(Duration.ofMinutes(5)))
        .isEqualTo("service web is well again (2/2 tasks run)");
  }

  @Test
  void a_new_leader_tells_what_the_old_one_could_not() {
    fail(1);
    world.pass(Duration.ofMinutes(1));
    changes = new TreeMap<>();

    assertThat(during(Duration.ofSeconds(40))).startsWith("service web fails: exits with 3");
    changes = new TreeMap<>();
    assertThat(during(Duration.ofMinutes(1))).isEmpty();
  }

  @Test
  void a_node_is_reported_when_it_is_down_and_when_it_is_back() {
    world.nodeState("n2", NodeState.DOWN);
    world.run();
    assertThat(during(Duration.ofSeconds(20))).isEqualTo("node n2 is down" + advice("n2"));
    world.nodeState("n2", NodeState.DISCONNECTED);
    assertThat(during(Duration.ofMinutes(1))).isEmpty();
    world.nodeState("n2", NodeState.READY);
    assertThat(during(Duration.ofSeconds(20))).isEqualTo("node n2 is back");
  }

  @Test
  void the_story_of_a_dead_host_is_told_to_its_end() {
    pinWeb(List.of("node.id==n2"));
    var node = world.state().node("n2").orElseThrow();
    world.nodeState("n2", NodeState.DOWN);
    world.run();
    assertThat(during(Duration.ofMinutes(2)))
        .isEqualTo("node n2 is down; web waits for it" + advice("n2"));

    var volume = Volume.named("data", world.now());
    record(EntryType.FAILURE, volume, "promotion failed", "n2 -> n1", "no space");
    record(EntryType.INFO, volume, "move done", "n2 -> n1");
    record(EntryType.INFO, volume, "restore done", "to n1");
    assertThat(during(MOMENT))
        .isEqualTo(
            """
            the promotion of volume data has failed: n2 -> n1; no space
            the restore of volume data is done: to n1\
            """);

    pinWeb(List.of());
    assertThat(during(Duration.ofMinutes(2))).endsWith("service web is well again (2/2 tasks run)");

    record(EntryType.CHANGE, World.node("earlier"), "remove");
    assertThat(during(MOMENT)).isEmpty();
    world.remove(Node.KIND, "n2");
    record(EntryType.CHANGE, node, "remove");
    assertThat(during(Duration.ofMinutes(2))).isEqualTo("node n2 was removed");
    assertThat(webhook().troubles()).isEmpty();
  }

  @Test
  void a_route_that_fails_without_its_dependency_is_part_of_the_dead_nodes_problem() {
    var needs = new TreeMap<>(Map.of("web", DependencyCondition.SERVICE_STARTED));
    world.service(World.spec("front", ServiceMode.replicated(1)).withDependsOn(needs));
    world.service("other", 1).run();
    pinWeb(List.of("node.id==n2"));
    world.nodeState("n2", NodeState.DOWN);
    world.run();
    world.pass(Duration.ofMinutes(1));
    var state = world.state();
    var nodes = List.copyOf(state.nodes().values());
    var services =
        state.services().values().stream()
            .map(it ->
                ServiceHealth.of(
                    it, List.copyOf(state.tasksOfService(it.id()).values()), nodes, world.now()))
            .toList();
    var routes = List.of(failingRoute("front"), failingRoute("other"));
    var reports =
        new SwarmReports(
            List.of(),
            List.of(),
            routes,
            List.of(),
            SwarmReports.NONE.data(),
            List.of(),
            Optional.empty());

    assertThat(ProblemList.of(services, nodes, List.of(), reports, world.now()))
        .extracting(problem -> problem.text())
        .containsExactly(
            "n2 is down; web waits for it; requests fail at front.test", "other.test: failing");
  }

  private RouteInfo failingRoute(String service) {
    var id = world.state().serviceIds().getOrDefault(service, "");
    return new RouteInfo(
        service + ".test",
        id,
        service,
        80,
        "",
        List.of(),
        RouteInfo.FAILING,
        List.of(),
        1,
        1,
        0,
        0,
        List.of(),
        List.of(),
        "",
        Optional.empty(),
        false);
  }

  @Test
  void a_restore_of_long_ago_is_not_reported_after_an_upgrade() {
    record(EntryType.INFO, Volume.named("data", world.now()), "restore done", "to n1");
    world.pass(Duration.ofDays(1));

    assertThat(during(MOMENT)).isEmpty();
  }

  private void pinWeb(List<String> constraints) {
    world.template(
        "web", task -> task.withPlacement(task.placement().withConstraints(constraints)));
    world.run();
    world.pass(Duration.ofMinutes(1));
    world.run();
    reconcile();
  }

  private void record(EntryType type, ClusterObject object, String action, String... details) {
    var entry = HistoryEntry.of(world.now(), type, object, action, List.of(details));
    world.put(entry.withId("events.%04d".formatted(world.state().revision())));
  }

  @Test
  void a_long_text_keeps_its_ends_and_fits_into_a_chat_message() {
    var node = world.state().node("n1").orElseThrow();
    world.put(
        node.withDescription(
            node.description().withFullDisk(Optional.of("/" + "x".repeat(3_000)))));

    assertThat(during(Duration.ofMinutes(1)))
        .startsWith("node n1 has")
        .contains("skep node df")
        .hasSizeLessThanOrEqualTo(1_500);
    for (var start : List.of("", "a")) {
      assertThat(NoticeReconciler.bounded(start + "😀".repeat(2_000) + start).codePoints())
          .noneMatch(point -> Character.getType(point) == Character.SURROGATE);
    }
  }

  @Test
  void a_removed_object_has_no_troubles() {
    world.nodeState("n2", NodeState.DOWN);
    during(Duration.ofSeconds(20));
    world.remove(Node.KIND, "n2");
    assertThat(during(Duration.ofMinutes(1))).isEmpty();
    assertThat(webhook().troubles()).isEmpty();
  }

  @Test
  void a_finished_update_is_reported_once() {
    world.image("web", "web:2");
    assertThat(updated()).isEqualTo("service web is updated, its image is web:2");
    changes = new TreeMap<>();
    world.scale("web", 3);
    world.run();
    assertThat(during(Duration.ofMinutes(1))).isEmpty();
  }

  /// After a power failure `web` waits for `db` again, which is written into the service.
  @Test
  void a_finished_update_is_not_reported_again_when_its_service_changes_by_itself() {
    world.service("db", 1);
    world.update(
        "web",
        spec ->
            spec.withDependsOn(new TreeMap<>(Map.of("db", DependencyCondition.SERVICE_STARTED))));
    world.run();
    world.image("web", "web:2");
    assertThat(updated()).isEqualTo("service web is updated, its image is web:2");
    long written = world.state().service("web").orElseThrow().version().index();

    world.nodeState("n1", NodeState.DOWN);
    world.nodeState("n2", NodeState.DOWN);
    world.run();

    assertThat(world.state().service("web").orElseThrow().version().index()).isGreaterThan(written);
    assertThat(during(Duration.ofSeconds(20)))
        .isEqualTo(
            "node n1 is down; db, web wait for it%s\nnode n2 is down; web waits for it%s"
                .formatted(advice("n1"), advice("n2")));
  }

  @Test
  void an_update_that_fails_is_reported_with_its_cause() {
    world.image("web", "web:2");
    world.run();
    fail(1);
    assertThat(during(MOMENT)).isEqualTo("service web has a paused update: exits with 3");
  }

  @Test
  void an_update_that_is_taken_back_is_reported_when_it_is_over() {
    world.update(
        "web",
        spec ->
            spec.withUpdateConfig(
                Optional.of(
                    new UpdateConfig(
                        1, Optional.empty(), "rollback", Optional.empty(), 0, "stop-first"))));
    world.image("web", "web:2");
    world.run();
    fail(1);
    assertThat(updated()).isEqualTo("service web is rolled back, its image is web:1");
  }

  /// Until tasks have run for the monitor time, in all steps of an update.
  private String updated() {
    var notices = "";
    for (int i = 0; i < 60; i++) {
      world.run();
      notices += during(Duration.ofSeconds(1));
    }
    assertThat(world.state().service("web").flatMap(Service::updateStatus)).isPresent();
    return notices;
  }

  @Test
  void a_certificate_that_cannot_be_renewed_is_reported() {
    var certificate =
        Certificate.of("c1", world.now(), "app.example.com", CertificateSource.ACME)
            .withHosts(List.of("app.example.com"))
            .withNotAfter(Optional.of(world.now().plus(Duration.ofDays(20))));
    world.put(certificate.withProblem("leads to 192.0.2.1").withFailures(2));
    assertThat(during(Duration.ofMinutes(2))).isEmpty();
    world.put(certificate.withProblem("leads to 192.0.2.1").withFailures(3));
    assertThat(during(Duration.ofMinutes(2)))
        .startsWith("certificate app.example.com is valid, not renewed: leads to 192.0.2.1. ");
    world.put(certificate);
    assertThat(during(Duration.ofMinutes(2))).isEqualTo("certificate app.example.com is valid");
  }

  private static String advice(String node) {
    return ". Start %1$s if you can, and wait for it: `skep node wait %1$s`. If the host of %1$s runs, repair it over SSH: `skep bootstrap apply`."
        .formatted(node);
  }
}
