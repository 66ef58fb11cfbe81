package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.view.VolumeView;
import skep.cluster.api.volumes.DataWarnings;
import skep.core.reconcile.World;
import skep.core.requests.BackupRequests.BackupChange;
import skep.core.requests.ControlRequest;
import skep.core.requests.NewEpoch;
import skep.core.store.Draft;
import skep.core.volumes.BackupRuns;
import skep.core.volumes.BackupSources;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.core.volumes.RetentionGuard;
import skep.health.BackupText;
import skep.health.Problem;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.model.BackupPlan.BackupMethod;
import skep.model.BackupRetention;
import skep.model.BackupRetention.BackedUpVolume;
import skep.model.BackupVerification.RestoredMount;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.CopyLocation;
import skep.model.ModelJson;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.StackOrigin.OriginLocation;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.spec.ProjectBackup;

/// What the leader decides about backups. Every decision is made by a new object from the stored
/// state alone, as by a new leader.
class BackupPlansTest {
  private static final Map<String, String> HOURLY =
      Map.of("repo", "/backups", "password-secret", "pw", "schedule", "@hourly");

  private static final String FILE = "in-place-file--srv--app.db";

  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;
  private int ids;

  @BeforeEach
  void deploy() {
    var secret = new FileSpec("pw", new TreeMap<>(), "eA==", Optional.empty(), Optional.empty());
    swarm.ask(new ControlRequest.CreateFile(Secret.KIND, secret));
    swarm.deploy(on("n2", spec("db", 1, "data", "wal")), on("n2", spec("kv", 1, "keys")));
  }

  private static String mount(String volume, String more) {
    return "{\"Type\":\"volume\",\"Source\":\"%1$s\",\"Target\":\"/%1$s\",%2$s}"
        .formatted(volume, more);
  }

  private static String labelled(String volume, String schedule) {
    return mount(
        volume,
        """
        "VolumeOptions":{"Labels":{"skep.backup.repo":"/backups",
        "skep.backup.password-secret":"pw","skep.backup.schedule":"%s"}}\
        """
            .formatted(schedule));
  }

  private BackupRuns runs() {
    return new BackupRuns(swarm.facts(), world.now(), () -> "run" + ++ids);
  }

  private void ask(String volume, BackupChange change) {
    swarm.send(new ControlRequest.ChangeBackup(volume, change));
  }

  private void schedule(String volume) {
    ask(volume, new BackupChange.StorePlan(new TreeMap<>(HOURLY)));
  }

  private void tick() {
    runs().changes().forEach(world::put);
    assertThat(runs().changes()).as("a second pass").isEmpty();
  }

  private VolumeBackup stored(String volume) {
    return world.state().object(VolumeBackup.KIND, volume).orElseThrow();
  }

  private Instant next(String volume) {
    return stored(volume).nextRun().orElseThrow();
  }

  private void passUntil(Instant time) {
    world.pass(Duration.between(world.now(), time));
    tick();
  }

  private BackupRun run(String volume) {
    return stored(volume).run().orElseThrow();
  }

  private void succeed(String volume) {
    var result = run(volume).failed("").withTakenAt(Optional.of(world.now())).withSnapshot("ab");
    world.put(runs().ended(stored(volume), result));
  }

  private void fail(String volume) {
    world.put(runs().ended(stored(volume), run(volume).failed("no space")));
  }

  private String shown(String volume) {
    return BackupText.last(new VolumeView(world.state()).find(volume), world.now());
  }

  private List<String> problems() {
    var data = new SwarmData(new VolumeView(world.state()).all(), List.of(), List.of());
    var reports =
        new SwarmReports(
            List.of(), List.of(), List.of(), List.of(), data, List.of(), Optional.empty());
    return ProblemList.of(List.of(), List.of(), List.of(), reports, world.now()).stream()
        .filter(problem -> problem.subject() == Problem.Subject.BACKUP)
        .map(Problem::text)
        .toList();
  }

  @Test
  void a_backup_on_request_counts_for_a_later_plan_with_its_repository() {
    Map.of("data", "/backups", "keys", "/elsewhere")
        .forEach((volume, repository) -> {
          var options = new TreeMap<>(Map.of("repo", repository, "password-secret", "pw"));
          ask(volume, new BackupChange.StartRun(options));
          succeed(volume);
          schedule(volume);
        });

    assertThat(stored("data").lastPlanned()).isPresent();
    assertThat(new VolumeView(world.state()).find("wal").backup().orElseThrow().volume())
        .isEqualTo("data");
    assertThat(stored("keys").lastPlanned()).isEmpty();
  }

  @Test
  void a_backup_begins_once_at_its_time_and_covers_the_volumes_of_the_task() {
    schedule("data");
    var first = next("data");
    passUntil(first.minusSeconds(1));
    assertThat(stored("data").run()).isEmpty();
    assertThat(shown("data")).isEqualTo("none yet");

    passUntil(first);
    assertThat(run("data").source().volumes()).containsExactly("data", "wal");
    assertThat(run("data").source().markers()).containsOnlyKeys("data", "wal");
    assertThat(run("data").source().nodeId()).isEqualTo("n2");
    assertThat(BackupRuns.mayCreateRepository(stored("data"), run("data"))).isTrue();
    succeed("data");
    tick();

    assertThat(stored("data").run()).isEmpty();
    assertThat(next("data")).isEqualTo(first.plus(Duration.ofHours(1)));
    assertThat(List.of(shown("data"), shown("wal"), shown("keys")))
        .containsExactly("just now", "just now", "");
    passUntil(next("data"));
    assertThat(BackupRuns.mayCreateRepository(stored("data"), run("data"))).isFalse();
  }

  @Test
  void a_failure_is_a_problem_until_the_plan_succeeds_and_is_retried_twice() {
    schedule("data");
    var first = next("data");
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(next("data")).isEqualTo(first.plus(BackupRuns.RETRY_AFTER.multipliedBy(attempt)));
      passUntil(next("data"));
      fail("data");
    }
    assertThat(next("data")).isEqualTo(first.plus(Duration.ofHours(1)));

    ask(
        "data",
        new BackupChange.StartRun(new TreeMap<>(Map.of("repo", "/b", "password-secret", "pw"))));
    succeed("data");
    assertThat(problems()).containsExactly("the backup of volume data failed: no space");
    assertThat(shown("data")).isEqualTo("just now, FAILED");

    ask("data", new BackupChange.StartRun(new TreeMap<>()));
    succeed("data");
    assertThat(problems()).isEmpty();
  }

  @Test
  void only_a_scheduled_run_applies_retention() {
    var options = new TreeMap<>(HOURLY);
    options.put("keep", "daily=7");
    ask("data", new BackupChange.StorePlan(options));

    ask("data", new BackupChange.StartRun(new TreeMap<>()));
    assertThat(run("data").plan().keep()).isEmpty();
    assertThat(run("data").plan().schedule()).isEmpty();
    succeed("data");

    passUntil(next("data"));
    assertThat(run("data").plan().keep()).isEqualTo(Map.of("daily", "7"));
  }

  @Test
  void a_backup_fails_with_its_node_and_missed_times_give_one_run_when_it_is_back() {
    schedule("data");
    passUntil(next("data"));
    swarm.set("n2", NodeState.DOWN);
    tick();
    assertThat(problems()).containsExactly("the backup of volume data failed: node n2 went down");
    passUntil(world.now().plus(Duration.ofHours(5)));
    assertThat(problems()).containsExactly("the backup of volume data failed: node n2 is down");

    swarm.set("n2", NodeState.READY);
    tick();
    succeed("data");
    tick();

    assertThat(stored("data").run()).isEmpty();
    assertThat(problems()).isEmpty();
  }

  @Test
  void backups_to_one_repository_take_turns_and_a_long_wait_is_late() {
    schedule("data");
    schedule("keys");
    var due = next("keys");
    passUntil(due);
    assertThat(stored("keys").run()).isEmpty();
    assertThatThrownBy(() -> ask("keys", new BackupChange.StartRun(new TreeMap<>())))
        .hasMessage("a backup of volume data is running");
    passUntil(due.plus(BackupText.LATE_AFTER));
    assertThat(problems()).isEmpty();
    passUntil(due.plus(Duration.ofMinutes(100)));
    assertThat(problems())
        .hasSize(2)
        .allMatch(text -> text.contains("is late"))
        .anyMatch(text -> text.contains("still running"));

    ask("data", new BackupChange.CancelRun());
    tick();

    assertThat(stored("keys").run()).as("it has waited longest").isPresent();
  }

  @Test
  void data_that_is_not_current_is_never_backed_up() {
    schedule("data");
    swarm.deploy();
    swarm.disk("n2").put("data", DataWorld.UNMARKED);
    swarm.run();
    passUntil(next("data"));

    assertThat(stored("data").run()).isEmpty();
    assertThat(stored("data").failure()).contains("n2 may not have the current data");
  }

  @Test
  void the_source_follows_the_writers() throws BackupObstacle {
    swarm.deploy(
        on("n2", spec("db", 1, "data", "wal", mount("keys", "\"ReadOnly\":true"))),
        spec("export", 1, mount("data", "\"ReadOnly\":true"), "out"),
        spec("shard", 2, "a{{.Task.Slot}}", "b{{.Task.Slot}}"),
        spec("web", 3, "cache"));
    var sources = new BackupSources(swarm.facts());

    assertThat(sources.find("data", "", BackupMethod.FROZEN).volumes())
        .containsExactly("data", "wal");
    assertThat(sources.find("a2", "", BackupMethod.FROZEN).volumes()).containsExactly("a2", "b2");
    assertThat(sources.find("data", "db", BackupMethod.DUMP).taskId())
        .isEqualTo(swarm.live("db").getFirst().id());
    assertThatThrownBy(() -> sources.find("data", "", BackupMethod.DUMP))
        .hasMessageContaining("db, export mount");
    assertThatThrownBy(() -> sources.find("data", "web", BackupMethod.DUMP))
        .hasMessageContaining("does not mount");
    assertThatThrownBy(() -> sources.find("cache", "", BackupMethod.FROZEN))
        .hasMessageContaining("has no home");
  }

  @Test
  void labels_define_the_plan_while_they_are_there() {
    assertThatThrownBy(() -> swarm.deploy(spec("db", 1, labelled("data", "soon"))))
        .hasMessageContaining("invalid schedule 'soon'");
    swarm.deploy(spec("db", 1, labelled("data", "@daily")));
    tick();
    assertThat(stored("data").schedule().orElseThrow().cron()).isEqualTo("@daily");
    assertThatThrownBy(() -> schedule("data")).hasMessageContaining("the labels skep.backup.*");

    swarm.deploy();
    tick();

    assertThat(stored("data").nextRun()).isEmpty();
    assertThat(stored("data").plan().orElseThrow().repository().location()).isEqualTo("/backups");
  }

  @Test
  void a_schedule_keeps_its_secrets_and_ends_with_its_volume() {
    schedule("data");
    var removal = new ControlRequest.Remove(Secret.KIND, "pw");
    assertThatThrownBy(() -> swarm.send(removal)).hasMessageContaining("backups of volume data");

    swarm.deploy();
    swarm.ask(new ControlRequest.RemoveVolume("data"));
    swarm.send(removal);

    assertThat(world.state().all(VolumeBackup.KIND)).isEmpty();
    assertThatThrownBy(() -> schedule("keys")).hasMessageContaining("secret pw not found");
  }

  @Test
  void a_time_that_a_wrong_clock_planned_is_planned_again() {
    schedule("data");
    var right = next("data");
    var future = right.plus(Duration.ofDays(400));
    world.put(stored("data").withNextRun(Optional.of(future)).withUpdatedAt(future));

    tick();

    assertThat(next("data")).isEqualTo(right);
  }

  @Test
  void a_volume_name_that_the_engine_would_reject_is_refused() {
    assertThatThrownBy(() -> swarm.deploy(spec("short", 1, "v")))
        .hasMessageContaining("invalid volume name \"v\"");
  }

  private static final Map<String, String> VERIFIED =
      Map.of("verify-schedule", "30 * * * *", "verify-command", "check");

  private void scheduleWithRetention() {
    var options = new TreeMap<>(HOURLY);
    options.put("keep", "last=2");
    ask("data", new BackupChange.StorePlan(options));
  }

  /// One scheduled backup, in which the node decides as the real one does.
  ///
  /// @return whether it removes snapshots
  private boolean night(long dataBytes, long walBytes) {
    passUntil(next("data"));
    var run = run("data");
    var volumes = new TreeMap<String, BackedUpVolume>();
    run.source()
        .markers()
        .forEach((name, marker) ->
            volumes.put(
                name, new BackedUpVolume(marker.id(), name.equals("data") ? dataBytes : walBytes)));
    var now = new BackupRetention(run.id(), dataBytes + walBytes, volumes, "", List.of());
    var hold =
        RetentionGuard.previous(stored("data"))
            .flatMap(previous -> RetentionGuard.objection(previous, now));
    var tag =
        RetentionGuard.forOrder(swarm.facts(), stored("data"))
            .flatMap(previous -> RetentionGuard.lastGood(run, previous, now));
    var result =
        run.failed("")
            .withTakenAt(Optional.of(world.now()))
            .withSnapshot(run.id())
            .withSizeBytes(now.sizeBytes());
    world.put(runs().ended(stored("data"), result, Optional.of(now.withHold(hold.orElse("")))));
    assertThat(tag)
        .as("the snapshot's tag")
        .isEqualTo(stored("data").retention().flatMap(BackupRetention::lastGood));
    return hold.isEmpty() && !run.plan().keep().isEmpty();
  }

  @Test
  void a_change_between_files_and_dumps_starts_a_new_baseline_for_retention() {
    scheduleWithRetention();
    assertThat(night(9000, 100)).isTrue();
    var dumps = new TreeMap<>(HOURLY);
    dumps.putAll(Map.of("keep", "last=2", "command", "dump", "load-command", "load"));

    ask("data", new BackupChange.StorePlan(dumps));

    assertThat(List.of(night(900, 0), night(800, 0), night(100, 0)))
        .containsExactly(true, true, false);
    scheduleWithRetention();
    assertThat(night(9000, 100)).as("the hold outlasts the change").isFalse();
  }

  @Test
  void a_restic_command_takes_the_turn_and_leaves_no_result() {
    schedule("data");
    schedule("keys");
    ask("keys", new BackupChange.StartRestic(new TreeMap<>(), List.of("prune")));

    passUntil(next("data"));
    assertThat(stored("data").run()).isEmpty();
    world.put(runs().ended(stored("keys"), run("keys").failed("its client did not come")));
    tick();

    assertThat(stored("keys").lastResult()).isEmpty();
    assertThat(problems()).isEmpty();
    assertThatThrownBy(
            () -> ask("keys", new BackupChange.StartRestic(new TreeMap<>(), List.of("prune"))))
        .hasMessageContaining("a backup of volume data is running");
  }

  @Test
  void a_restored_swarm_does_not_fail_the_backup_that_has_saved_it() {
    schedule("data");
    passUntil(next("data"));
    world.put(VolumeBackup.of(VolumeBackup.OF_SWARM).withRun(stored("data").run()));
    var self = world.state().nodes().values().iterator().next();
    var draft = new Draft(world.state());

    NewEpoch.fromBackup(world.state(), self, world.now(), world.now())
        .actions()
        .forEach(draft::add);

    assertThat(draft.state().object(VolumeBackup.KIND, VolumeBackup.OF_SWARM).orElseThrow().run())
        .isEmpty();
  }

  @Test
  void retention_stops_when_one_volume_shrinks_and_stays_stopped_until_it_is_resumed() {
    scheduleWithRetention();
    assertThat(List.of(night(9000, 100), night(6000, 100))).containsOnly(true);
    var good = stored("data").lastPlanned().orElseThrow().snapshot();

    assertThat(List.of(night(6000, 10), night(6000, 10), night(9000, 100))).containsOnly(false);
    assertThat(problems())
        .singleElement()
        .asString()
        .endsWith("volume wal has shrunk from 100B to 10B since snapshot " + good);
    assertThat(shown("data")).endsWith("RETENTION STOPPED");
    assertThat(
            RetentionGuard.forOrder(swarm.facts(), stored("data"))
                .flatMap(BackupRetention::lastGood))
        .contains(good);
    var keepsAll =
        stored("data").withPlan(stored("data").plan().map(it -> it.withKeep(new TreeMap<>())));
    assertThat(RetentionGuard.forOrder(swarm.facts(), keepsAll).flatMap(BackupRetention::lastGood))
        .isEmpty();

    ask("data", new BackupChange.ResumeRetention());
    assertThat(problems()).isEmpty();
    assertThat(night(9000, 100)).isTrue();
    assertThatThrownBy(() -> ask("data", new BackupChange.ResumeRetention()))
        .hasMessageContaining("not stopped");
  }

  @Test
  void a_new_volume_of_the_same_name_stops_retention_whatever_its_size() {
    scheduleWithRetention();
    night(100, 100);
    swarm.deploy();
    swarm.ask(new ControlRequest.RemoveVolume("data"));
    assertThat(problems()).isEmpty();
    swarm.deploy(on("n2", spec("db", 1, "data", "wal")));
    scheduleWithRetention();

    assertThat(List.of(night(100, 100), night(100, 100))).containsOnly(false);
    assertThat(problems()).singleElement().asString().contains("volume data was removed");
    ask("data", new BackupChange.ResumeRetention());
    assertThat(night(100, 100)).isTrue();
  }

  @Test
  void an_empty_home_stops_retention() {
    swarm.deploy(spec("db", 1, "data", "wal"));
    scheduleWithRetention();
    night(100, 100);
    swarm.set("n2", NodeState.DOWN);

    swarm.home("wal", "n3", true);

    assertThat(problems()).singleElement().asString().contains("volume wal has got other data");
  }

  @Test
  void a_backup_on_request_after_an_accident_does_not_become_the_measure() {
    scheduleWithRetention();
    night(100, 100);
    ask("data", new BackupChange.StartRun(new TreeMap<>()));
    succeed("data");

    assertThat(night(1, 1)).isFalse();
  }

  @Test
  void a_verification_waits_for_a_backup_and_its_failure_is_a_problem_until_one_passes() {
    schedule("data");
    ask("data", new BackupChange.PlanVerification(new TreeMap<>(VERIFIED)));
    schedule("data");
    passUntil(next("data").plus(Duration.ofHours(1)));
    assertThat(run("data").verify()).isEmpty();
    succeed("data");
    var backup = stored("data").lastBackup();

    tick();
    var job = run("data").verify().orElseThrow();
    assertThat(job.taskId()).isEqualTo(swarm.live("db").getFirst().id());
    assertThat(job.mounts())
        .containsExactly(new RestoredMount("data", "", "/d0"), new RestoredMount("wal", "", "/d1"));
    fail("data");
    tick();
    assertThat(problems())
        .containsExactly("the backup of volume data failed verification: no space");

    ask("data", new BackupChange.StartVerification(new TreeMap<>()));
    ask("data", new BackupChange.CancelRun());
    ask(
        "data",
        new BackupChange.StartVerification(
            new TreeMap<>(Map.of("repo", "/other", "password-secret", "pw"))));
    succeed("data");
    assertThat(problems()).hasSize(1);

    ask("data", new BackupChange.StartVerification(new TreeMap<>()));
    assertThat(run("data").verify().orElseThrow().plan().command()).isEqualTo("check");
    succeed("data");
    assertThat(problems()).isEmpty();
    assertThat(BackupText.verified(new VolumeView(world.state()).find("wal"), world.now()))
        .isEqualTo("just now");
    assertThat(stored("data").lastBackup()).isEqualTo(backup);
  }

  @Test
  void labels_schedule_verifications_until_they_go() {
    var labels =
        labelled("cache", "@daily")
            .replace("}}}", ",\"skep.backup.verify-schedule\":\"@weekly\"}}}");
    swarm.deploy(on("n2", spec("web", 1, labels)));
    tick();
    assertThat(stored("cache").verification().orElseThrow().nextRun()).isPresent();
    assertThatThrownBy(
            () -> swarm.deploy(on("n2", spec("web", 1, labels.replace("@weekly", "soon")))))
        .hasMessageContaining("soon");

    swarm.deploy();
    tick();
    assertThat(stored("cache").verification().orElseThrow().nextRun()).isEmpty();
  }

  /// Deploys a project in place that writes `/srv/app.db` and the volumes.
  private void inPlace(String stack, String node, String... volumes) {
    var site = new InPlaceSite(node, node, "/srv");
    var spec = inProject(on(node, spec(stack + "_app", 1, volumes)), "none");
    var labels = new TreeMap<>(spec.labels());
    labels.put(ClusterObject.STACK_LABEL, stack);
    labels.put(ComposeLabels.IN_PLACE, site.directory());
    labels.put(ProjectBackup.LABEL_PREFIX + ProjectBackup.VERIFY_COMMAND, "true");
    var container = spec.taskTemplate().containerSpec();
    var mounts = new ArrayList<>(container.mounts());
    mounts.add(
        ModelJson.read(
            Mount.class, "{\"Type\":\"bind\",\"Source\":\"/srv/app.db\",\"Target\":\"/app.db\"}"));
    var task = spec.taskTemplate().withContainerSpec(container.withMounts(mounts));
    world.put(
        Service.created(
            stack, world.now(), spec.withLabels(labels).withTaskTemplate(task), Version.NONE),
        new StackOrigin(
            stack,
            Version.NONE,
            Instant.EPOCH,
            new OriginLocation("h/app", "", "", ""),
            new FileSelection(List.of(), List.of(), List.of()),
            Optional.empty(),
            Optional.of(site),
            Optional.empty()));
  }

  @Test
  void the_command_of_a_service_with_other_data_does_not_verify_its_file() {
    inPlace("wiki", "n2", "uploads");
    tick();

    var plan = world.state().object(VolumeBackup.KIND, FILE).orElseThrow().plan().orElseThrow();
    assertThat(plan.verify()).isEmpty();
  }

  @Test
  void files_with_one_path_on_two_nodes_are_not_taken_for_one() {
    inPlace("wiki", "n2");
    inPlace("blog", "n3");
    tick();

    assertThatThrownBy(() -> ask(FILE, new BackupChange.StartRun(new TreeMap<>())))
        .hasMessageContaining("several nodes");
  }

  private static ServiceSpec inStack(ServiceSpec spec) {
    return spec.withLabels(new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "app")));
  }

  private static ServiceSpec inProject(ServiceSpec spec, String excluded) {
    var labels = new TreeMap<>(inStack(spec).labels());
    HOURLY.forEach((name, value) -> labels.put(ProjectBackup.LABEL_PREFIX + name, value));
    labels.put(ProjectBackup.LABEL_PREFIX + ProjectBackup.EXCLUDE, excluded);
    return spec.withLabels(labels);
  }

  private List<String> scheduled() {
    tick();
    return world.state().all(VolumeBackup.KIND).values().stream()
        .flatMap(it -> it.schedule().map(schedule -> it.id() + " " + schedule.cron()).stream())
        .toList();
  }

  @Test
  void a_project_gives_each_task_one_plan_unless_a_volume_has_its_own() {
    swarm.deploy(inStack(on("n2", spec("pg", 1, "rows", "rowslog"))));
    var tasks = swarm.live("pg");
    swarm.deploy(
        inProject(on("n2", spec("pg", 1, "rows", "rowslog")), ""),
        inProject(on("n2", spec("cache", 1, "index")), ""),
        inProject(spec("web", 1, "cache", "files", labelled("own", "@daily")), "cache"),
        inProject(spec("queue", 2, "q{{.Task.Slot}}"), ""));
    ask(
        "index",
        new BackupChange.StorePlan(
            new TreeMap<>(
                Map.of("repo", "/other", "password-secret", "pw", "schedule", "@weekly"))));

    assertThat(scheduled())
        .containsExactlyInAnyOrder(
            "rows @hourly",
            "files @hourly",
            "index @weekly",
            "own @daily",
            "q1 @hourly",
            "q2 @hourly");
    assertThat(swarm.live("pg")).isEqualTo(tasks);
    ask("files", new BackupChange.StartRun(new TreeMap<>()));
    assertThat(run("files").source().volumes()).containsExactly("files", "own");

    swarm.deploy(inProject(on("n2", spec("pg", 1, "added", "rows", "rowslog")), ""));
    assertThat(scheduled()).contains("rows @hourly").doesNotContain("added @hourly");
    swarm.deploy(inStack(on("n2", spec("pg", 1, "rows", "rowslog"))));
    assertThat(scheduled()).contains("rows @hourly");
    swarm.deploy(inProject(on("n2", spec("pg", 1, "rows", "rowslog")), "rows\nrowslog"));
    assertThat(scheduled()).doesNotContain("rows @hourly");
  }

  @Test
  void a_project_s_verify_command_runs_in_its_service_although_another_mounts_the_volume() {
    var checked = inProject(on("n2", spec("web", 1, "files")), "");
    var labels = new TreeMap<>(checked.labels());
    Map.of("verify-schedule", "@weekly", "verify-command", "check", "service", "web")
        .forEach((name, value) -> labels.put(ProjectBackup.LABEL_PREFIX + name, value));
    swarm.deploy(
        inProject(on("n2", spec("job", 1, "added", "files")), ""), checked.withLabels(labels));

    assertThat(scheduled()).containsExactly("added @hourly", "files @hourly");
    assertThat(stored("files").verification().orElseThrow().nextRun()).isPresent();
    ask("files", new BackupChange.StartVerification(new TreeMap<>()));
    var job = run("files").verify().orElseThrow();
    assertThat(job.plan().command()).isEqualTo("check");
    assertThat(job.taskId()).isEqualTo(swarm.live("web").getFirst().id());
  }

  @Test
  void a_manager_backs_up_the_swarm_and_a_failure_is_a_problem() {
    var name = VolumeBackup.OF_SWARM;
    schedule(name);
    passUntil(next(name));
    assertThat(stored(name).failure()).isEqualTo("no manager is ready");
    var warnings = DataWarnings.ofSwarm(world.state(), world.now());
    var reports =
        new SwarmReports(
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            new SwarmData(List.of(), warnings, List.of()),
            List.of(),
            Optional.empty());
    assertThat(ProblemList.of(List.of(), List.of(), List.of(), reports, world.now()))
        .extracting(Problem::text)
        .containsExactly("the backup of the swarm failed: no manager is ready");

    var status =
        ModelJson.read(
            ManagerStatus.class, "{\"Addr\": \"n3:2377\", \"Reachability\": \"reachable\"}");
    swarm.change("n3", node -> node.withManagerStatus(Optional.of(status)));
    tick();
    assertThat(run(name).source().nodeId()).isEqualTo("n3");
    succeed(name);
    assertThat(DataWarnings.ofSwarm(world.state(), world.now())).isEmpty();
  }

  @Test
  void a_state_that_has_shrunk_stops_retention_until_it_is_resumed() {
    var name = VolumeBackup.OF_SWARM;
    var options = new TreeMap<>(HOURLY);
    options.put("keep", "last=2");
    ask(name, new BackupChange.StorePlan(options));
    var hold = RetentionGuard.objection(state("good", 900), state("small", 90)).orElseThrow();
    world.put(stored(name).withRetention(Optional.of(state("small", 90).withHold(hold))));

    assertThat(DataWarnings.ofSwarm(world.state(), world.now()))
        .singleElement()
        .asString()
        .contains(
            "the state has shrunk from 900B to 90B since snapshot good", "--resume-retention");
    ask(name, new BackupChange.ResumeRetention());
    assertThat(DataWarnings.ofSwarm(world.state(), world.now())).isEmpty();
  }

  @Test
  void a_backup_that_lacks_a_volume_displaces_none_that_has_it() {
    var volume = new BackedUpVolume("id", 100);
    var both = new TreeMap<>(Map.of("data", volume, "wal", volume));
    var one = new TreeMap<>(Map.of("data", volume));

    assertThat(
            RetentionGuard.objection(
                new BackupRetention("good", 200, both, "", List.of()),
                new BackupRetention("next", 200, one, "", List.of())))
        .contains("volume wal has left the backup since snapshot good");
  }

  private static BackupRetention state(String snapshot, long bytes) {
    var volumes = new TreeMap<>(Map.of(VolumeBackup.OF_SWARM, new BackedUpVolume("", bytes)));
    return new BackupRetention(snapshot, bytes, volumes, "", List.of());
  }

  @Test
  void backups_pause_while_a_volume_of_the_task_has_a_newer_copy() {
    schedule("data");
    new CopyingNodes(swarm).goBack("n2", new CopyLocation("c", "n1", "n1"), "wal");

    passUntil(next("data"));
    assertThat(stored("data").run()).isEmpty();
    assertThatThrownBy(() -> ask("data", new BackupChange.StartRun(new TreeMap<>())))
        .hasMessageContaining("went back in time");
    swarm.home("wal", "n2", false);
    tick();
    assertThat(stored("data").run()).isPresent();
  }
}
