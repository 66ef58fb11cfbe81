package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.history.ChangeRecorder;
import skep.core.history.FailureRecorder;
import skep.core.history.Timeline;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreCodec;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.TaskHealth;
import skep.model.BackupRunBuilder;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.HostList;
import skep.model.JobSchedule;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.Platform;
import skep.model.OomKills;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.ScheduleStatus.RunState;
import skep.model.ScheduleStatusBuilder;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupSource;
import skep.model.VolumeMove;
import skep.model.Webhook;
import skep.spec.BackupOptions;

/// What the history records of requests and failures, what it hides, and what it keeps.
class ChangeHistoryTest {
  private static final GroupView GROUP = SampleGroup.alone();
  private static final Author ANN = Author.of("root", "ann", "m1");

  private ClusterState state = ClusterState.EMPTY;
  private Instant now = StoredObjects.T;
  private int ids;

  @BeforeEach
  void swarm() {
    pass(draft -> draft.put(StoredObjects.cluster()));
    pass(draft -> draft.put(StoredObjects.node("w1", NodeRole.WORKER)));
  }

  /// @return number of entries that it wrote
  private long pass(Consumer<Draft> steps) {
    now = now.plusSeconds(1);
    var draft = new Draft(state);
    steps.accept(draft);
    FailureRecorder.record(state, draft, now);
    state = StoredObjects.applied(state, draft.batch());
    return draft.batch().actions().stream().filter(a -> a.kind().equals(HistoryEntry.KIND)).count();
  }

  private void change(String operation, Consumer<Draft> steps) {
    now = now.plusSeconds(1);
    var draft = new Draft(state);
    steps.accept(draft);
    new ChangeRecorder(state, operation, ANN, now).record(draft, draft.batch().actions());
    state = StoredObjects.applied(state, draft.batch());
  }

  private void ask(ControlRequest request) {
    change(
        request.operation(),
        draft -> new ControlHandler(draft, now, () -> "id" + ++ids, GROUP).handle(request));
  }

  private Service web() {
    return Lookup.service(state, "web");
  }

  private void create() {
    ask(new ControlRequest.CreateService(StoredObjects.spec("web", 1)));
  }

  private void update(UnaryOperator<ServiceSpec> edit) {
    ask(new ControlRequest.UpdateService("web", web().version().index(), edit.apply(web().spec())));
  }

  private void container(String json) {
    var container = ModelJson.read(ContainerSpec.class, json);
    update(spec -> spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container)));
  }

  private Task failed(String error) {
    var task = StoredObjects.task("t" + ++ids, "w1");
    return task.withServiceId(web().id())
        .withSpec(web().spec().taskTemplate())
        .withSpecVersion(web().runVersion())
        .withStatus(task.status().withState(TaskState.FAILED).withErr(error));
  }

  private List<HistoryEntry> entries() {
    return new Timeline(state).entries();
  }

  private List<String> lines() {
    return entries().stream()
        .map(e -> "%s %s x%d %s".formatted(e.action(), e.name(), e.count(), e.details()))
        .toList();
  }

  @Test
  void a_build_that_is_pushed_under_a_second_name_is_not_renamed() {
    var image = built("1");
    change("push image", draft -> draft.put(image));
    change("push image", draft -> draft.put(image.withName("other:1")));

    assertThat(lines().getLast())
        .contains("the same build as " + image.name())
        .doesNotContain("->");
  }

  @Test
  void a_build_that_takes_over_a_name_is_one_entry_and_the_end_of_its_hold_is_none() {
    var first = built("1");
    change("push image", draft -> draft.put(first));
    var second = built("2").withHeldUntil(Optional.of(now));
    change(
        "push image",
        draft -> {
          draft.put(first.withTags(List.of()).withBuiltTags(List.of()));
          draft.put(second);
        });
    change("", draft -> draft.put(second.withHeldUntil(Optional.empty())));

    assertThat(lines())
        .filteredOn(line -> line.contains("app:1"))
        .containsExactly("push image app:1 x1 []", "push image app:1 x1 []");
  }

  private static PushedImage built(String digit) {
    var config = "sha256:" + digit.repeat(64);
    var variant = new ImageVariant(new Platform("amd64", "linux"), config, List.of(), 0, List.of());
    return PushedImage.of("app:1", List.of(variant)).withBuiltTags(List.of("app:1"));
  }

  @Test
  void a_stored_host_is_one_detail_and_its_progress_is_none() {
    for (var fields : List.of("", "'Pending':true", "'Pending':false", "'HostKey':'SHA256:x'")) {
      var host =
          fields.isEmpty() ? "" : "{'Name':'n4','SSH':{'Address':'192.0.2.4'}," + fields + "}";
      var json = ("{'Hosts':[" + host + "]}").replace('\'', '"');
      change("", draft -> draft.put(ModelJson.read(HostList.class, json)));
    }

    assertThat(lines())
        .containsExactly(
            "create hosts x1 []",
            "update hosts x1 [Host n4 added]",
            "update hosts x1 [Host n4 changed]");
  }

  @Test
  void the_start_of_a_backup_lists_no_fields_of_its_run() {
    var backup = ModelJson.read(VolumeBackup.class, "{\"ID\":\"data\"}");
    var plan = BackupOptions.ofFlags(Map.of("repo", "/b", "password-secret", "pw")).plan();
    var source = new BackupSource("w1", "w1", List.of("data"), new TreeMap<>(), "");
    var run = BackupRunBuilder.builder().id("r1").plan(plan).source(source).startedAt(now).build();
    change("", draft -> draft.put(backup));

    change("start backup", draft -> draft.put(backup.withRun(Optional.of(run))));

    assertThat(lines()).endsWith("start backup data x1 []");
  }

  @Test
  void each_change_has_its_time_author_and_difference() {
    create();
    update(spec -> spec.withMode(ServiceMode.replicated(3)));
    update(spec -> spec);
    update(spec -> spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1)));
    container("{\"Image\":\"nginx:2\",\"StopGracePeriod\":20000000000}");
    var node = state.node("w1").orElseThrow();
    ask(
        new ControlRequest.UpdateNode(
            "w1", node.version().index(), node.spec().withAvailability(Availability.DRAIN), false));
    ask(new ControlRequest.AwaitNode("w1", Duration.ofSeconds(5)));
    ask(new ControlRequest.Remove(Service.KIND, "web"));

    assertThat(lines())
        .containsExactly(
            "create web x1 [Image: nginx:1.27]",
            "scale web x1 [Replicas: 1 -> 3]",
            "restart web x1 []",
            "update web x1 [Image: nginx:1.27 -> nginx:2, StopGracePeriod: none -> 20s]",
            "update host-w1 x1 [Availability: active -> drain]",
            "remove web x1 []");
    assertThat(entries().getLast().time()).isEqualTo(now);
    assertThat(entries()).allMatch(entry -> entry.who().equals("ann@m1 as root"));
    assertThat(StoreCodec.restore(StoreCodec.snapshot(state))).isEqualTo(state);
  }

  @Test
  void an_unknown_request_is_recorded_under_its_name() {
    create();
    var request = new ControlRequest.SetVolumeHome("data", "w1", Optional.empty(), false);

    change(request.operation(), draft -> draft.put(StoredObjects.service("s9", "other")));

    assertThat(lines().getLast()).startsWith("set volume home other");
  }

  @Test
  void a_network_is_removed_when_that_is_asked_for() {
    var network = ModelJson.read(Network.class, "{\"ID\":\"n1\",\"Spec\":{\"Name\":\"app\"}}");

    change("", draft -> draft.put(network));
    change("", draft -> draft.put(network.withIsLeaving(true)));

    assertThat(lines()).containsExactly("create app x1 []", "remove app x1 []");
  }

  @Test
  void defaults_of_the_swarm_that_are_written_out_are_no_change() {
    var cluster = state.cluster().orElseThrow();

    change("", draft -> draft.put(cluster.withSpec(cluster.spec().withDefaults())));

    assertThat(lines()).isEmpty();
  }

  @Test
  void a_move_and_its_end_are_entries_of_each_volume() {
    var move =
        ModelJson.read(
            VolumeMove.class,
            """
            {"ID":"m","Cause":"move","Phase":"copying","SourceName":"n1",
             "Volumes":{"a":{"ID":"x"},"b":{"ID":"y"}},
             "Target":{"ID":"c","NodeID":"2","NodeName":"n2"}}
            """);

    change("move volume", draft -> draft.put(move));
    pass(draft -> draft.put(move.abandon("disk full", now)));
    pass(draft -> draft.put(move.abandon("disk full", now)));

    assertThat(lines())
        .containsExactly(
            "move volume a x1 [n1 -> n2]",
            "move volume b x1 [n1 -> n2]",
            "move failed a x1 [n1 -> n2, disk full]",
            "move failed b x1 [n1 -> n2, disk full]");
  }

  @Test
  void no_value_that_could_be_a_secret_is_stored() {
    create();
    for (var value : List.of("hush-1", "hush-2")) {
      container(
          """
          {"Image":"nginx:1.27","Env":["PW=V","Image=V"],"Command":["V"],"Args":["-pV"],
           "Labels":{"auth":"V","Image":"V"},"Healthcheck":{"Test":["CMD","V"]},
           "PullOptions":{"RegistryAuth":"V"},
           "Mounts":[{"Type":"volume","Source":"data","Target":"/d",
             "VolumeOptions":{"DriverConfig":{"Name":"local","Options":{"o":"V"}}}}]}
          """
              .replace("V\"", value + "\""));
      update(spec -> spec.withLabels(new TreeMap<>(Map.of("token", value))));
      change("", draft -> draft.put(Webhook.of("https://chat.test/" + value, now, 1)));
    }
    pass(d -> d.put(failed("exec hush-2: //u:hush-3@nas, data: password=hush-4,vers=3")));
    ask(new ControlRequest.CreateFile(Secret.KIND, StoredObjects.file("pw", "hush")));
    var secret = Lookup.find(state, Secret.KIND, "pw");
    ask(
        new ControlRequest.UpdateFile(
            Secret.KIND,
            "pw",
            secret.version().index(),
            StoredObjects.file("pw", "hushhush"),
            Optional.of(Duration.ZERO)));

    assertThat(entries()).noneMatch(entry -> ModelJson.write(entry).contains("hush"));
    assertThat(String.join("\n", lines()))
        .contains("Env.PW added", "Env.PW changed", "Args changed", "Labels.token changed")
        .contains("Mounts./d added", "DriverConfig.Options.o changed", "[URL changed]")
        .contains("exec ***: //***@nas, data: password=***,vers=3")
        .endsWith("update pw x1 [Data changed]");
  }

  @Test
  void nothing_is_recorded_before_somebody_changes_something() {
    create();
    pass(draft ->
        state.all(HistoryEntry.KIND).keySet().forEach(id -> draft.remove(HistoryEntry.KIND, id)));
    pass(draft -> draft.put(failed("task: non-zero exit (1)")));

    assertThat(new Timeline(state).changesSince()).isEmpty();
    assertThat(state.all(HistoryEntry.KIND)).isEmpty();

    update(spec -> spec.withMode(ServiceMode.replicated(2)));

    assertThat(new Timeline(state).changesSince()).contains(now);
    assertThat(new Timeline(state).failuresSince()).contains(now);
  }

  @Test
  void a_crash_loop_is_one_entry_until_it_pauses_or_the_service_changes() {
    create();
    long written =
        pass(draft -> {
          for (int i = 0; i < 1_000; i++) {
            draft.put(failed("task: non-zero exit (1)"));
          }
        });
    var last = failed("task: non-zero exit (2)");
    pass(draft -> draft.put(last));
    pass(draft -> draft.put(last.withDesiredState(TaskState.SHUTDOWN)));
    now = now.plus(Duration.ofHours(1));
    pass(draft -> draft.put(failed("task: non-zero exit (3)")));
    container("{\"Image\":\"nginx:2\"}");
    pass(draft -> draft.put(failed("task: non-zero exit (255)")));

    assertThat(written).isOne();
    assertThat(lines().subList(1, 5))
        .containsExactly(
            "task failed web x1001 [non-zero exit (1), non-zero exit (2)]",
            "task failed web x1 [non-zero exit (3)]",
            "update web x1 [Image: nginx:1.27 -> nginx:2]",
            "task failed web x1 [non-zero exit (255), probably from a power cut]");
    assertThat(entries().getLast().isAbout("host-w1")).isTrue();
  }

  @Test
  void kills_for_memory_and_restarts_of_a_host_have_entries_of_their_own() {
    create();
    var running = failed("").withStatus(TaskStatus.of(now, TaskState.RUNNING, ""));
    for (int kills : List.of(1, 1, 4)) {
      var container =
          Task.ContainerStatus.of("c", 1, 0).withOomKills(Optional.of(new OomKills(kills, now)));
      pass(draft ->
          draft.put(
              running.withStatus(running.status().withContainerStatus(Optional.of(container)))));
      pass(draft -> draft.put(failed(TaskHealth.INTERRUPTED)));
    }

    assertThat(lines().subList(1, 3))
        .containsExactly(
            "process killed web x4 [out of memory (no limit: the node ran out)]",
            "task interrupted web x3 [" + TaskHealth.INTERRUPTED + "]");
  }

  @Test
  void failures_never_displace_changes_and_both_are_bounded() {
    create();
    var created = now;
    for (int i = 0; i < 510; i++) {
      now = now.plus(Duration.ofHours(1));
      pass(draft -> draft.put(failed("task: non-zero exit (1)")));
    }

    assertThat(entries()).hasSize(501);
    assertThat(new Timeline(state).changesSince()).contains(created);
    assertThat(new Timeline(state).failuresSince()).contains(entries().get(1).time());

    change(
        "",
        draft -> {
          for (int i = 0; i < 2_010; i++) {
            draft.put(StoredObjects.service("s" + i, "s" + i));
          }
        });

    assertThat(entries()).hasSize(2_500);
    assertThat(new Timeline(state).changesSince()).contains(now);
  }

  @Test
  void a_long_difference_is_cut() {
    create();
    var labels = new TreeMap<String, String>();
    for (int i = 0; i < 500; i++) {
      labels.put("label-" + i, "x");
    }
    labels.put(ClusterObject.STACK_LABEL, "shop");

    update(spec -> spec.withLabels(labels));

    assertThat(ModelJson.bytes(entries().getLast())).hasSizeLessThan(1_600);
    assertThat(entries().getLast().details().getLast()).matches("and \\d+ more");
    assertThat(entries().getLast().isAbout("shop")).isTrue();
  }

  @Test
  void nodes_and_updates_that_fail_are_recorded_once() {
    create();
    for (var next : List.of(NodeState.DOWN, NodeState.DOWN, NodeState.READY)) {
      pass(draft -> new Observations(draft, now).node("w1", next, StatusTexts.NODE_LEFT, ""));
    }
    var updating = UpdateStatus.updating(now, 1);
    var back = UpdateStatus.rollingBack(now, "");
    pass(draft -> draft.put(failed("task: non-zero exit (1)")));
    for (var status : List.of(updating, updating.paused(""), updating, back, back.completed(now))) {
      pass(draft -> draft.put(web().withUpdateStatus(Optional.of(status))));
    }

    assertThat(lines().subList(1, lines().size()))
        .containsExactly(
            "down host-w1 x1 [it was shut down or has left the swarm]",
            "back host-w1 x1 []",
            "task failed web x1 [non-zero exit (1)]",
            "update paused web x1 [non-zero exit (1)]",
            "update rolled back web x1 [non-zero exit (1)]");
  }

  @Test
  void a_failed_run_is_recorded_with_its_cause() {
    create();
    var running =
        ScheduleStatusBuilder.builder()
            .schedule(new JobSchedule("@daily", ""))
            .plannedAt(now)
            .run(new Version(77))
            .lastRun(Optional.of(now))
            .state(RunState.RUNNING)
            .build();
    var job =
        web()
            .spec()
            .withLabels(new TreeMap<>(Map.of(JobSchedule.LABEL, "@daily")))
            .withMode(ModelJson.read(ServiceMode.class, "{\"ReplicatedJob\":{}}"));
    pass(draft -> draft.put(web().withSpec(job).withScheduleStatus(Optional.of(running))));

    pass(draft -> draft.put(failed("task: non-zero exit (7)")));
    pass(d -> d.put(web().withScheduleStatus(Optional.of(running.withState(RunState.FAILED)))));

    assertThat(lines()).hasSize(2).endsWith("run failed web x1 [non-zero exit (7)]");
  }
}
