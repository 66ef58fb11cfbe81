package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.ForeignContainer;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.HealthCheckContract;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.engine.TaskStreamsContract;
import skep.core.SampleRecords;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.plan.BridgeNetwork.BridgeSubnet;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.spec.ServiceParts;
import skep.text.JsonText;
import skep.text.Value;

/// The contract on a real engine; skipped, with the reason, where there is none.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("lab")
class DockerEngineTest implements TaskStreamsContract, HealthCheckContract {
  private DockerHost host;
  private DockerEngine engine;

  @BeforeAll
  void start() throws Exception {
    var missing = DockerHost.missing();
    assumeTrue(missing.isEmpty(), () -> missing.orElse(""));
    host = DockerHost.start();
    engine = DockerEngines.at(host.socket(), "swarm-of-this-test");
  }

  @AfterAll
  void close() throws Exception {
    if (engine != null) {
      for (var left : EngineContract.get(engine.containers())) {
        EngineContract.get(engine.remove(left.containerId()));
      }
      engine.close();
    }
  }

  @Override
  public Engine engine() {
    return engine;
  }

  private static ContainerSpec shell(String script) {
    return ContainerSpec.ofImage(DockerHost.IMAGE)
        .withCommand(List.of("/bin/busybox", "sh", "-c"))
        .withArgs(List.of(script));
  }

  @Override
  public ContainerSpec lasting() {
    return shell("trap 'exit 0' TERM; while :; do busybox sleep 1 & wait; done");
  }

  @Override
  public ContainerSpec crashing() {
    return shell("exit 1");
  }

  @Override
  public ContainerSpec missing() {
    return ContainerSpec.ofImage("127.0.0.1:9/nosuch:1");
  }

  @Override
  public ContainerSpec talking() {
    return shell(
        "trap 'exit 0' TERM; echo out; busybox sleep 0.2; echo err >&2; while :; do busybox sleep 1"
            + " & wait; done");
  }

  @Override
  public List<String> echo(String text) {
    return List.of("/bin/busybox", "echo", text);
  }

  @Override
  public List<String> exiting(int code) {
    return List.of("/bin/busybox", "sh", "-c", "exit " + code);
  }

  @Override
  public List<String> copying() {
    return List.of("/bin/busybox", "cat");
  }

  @Override
  public List<String> check(boolean passes) {
    return List.of("CMD", "/bin/busybox", String.valueOf(passes));
  }

  @Test
  void no_health_check_starts_while_one_that_timed_out_is_open() throws Exception {
    var once = "busybox mkdir /dev/shm/hung && exec busybox sleep 999; exit 0";
    var test = List.of("CMD", "/bin/busybox", "sh", "-c", once);
    var id = run(EngineContract.task("hung", checked(test, Duration.ofSeconds(3))));

    // A second run would pass.
    assertThat(EngineContract.get(engine.runHealthCheck(id))).isEqualTo(CheckOutcome.NOT_PASSED);
    assertThat(EngineContract.get(engine.runHealthCheck(id))).isEqualTo(CheckOutcome.NOT_PASSED);
    EngineContract.get(engine.remove(id));
  }

  @Test
  void a_log_keeps_streams_apart() throws Exception {
    var script = "echo o; echo e >&2; busybox seq -s, 9999; exec busybox sleep 60";
    var id = run(EngineContract.task("bytes", shell(script)));
    var request =
        new LogRequest(true, Optional.empty(), Optional.empty(), Optional.empty(), true, true);
    var pieces = new ArrayList<LogPiece>();
    try (var feed = EngineContract.get(engine.streams().logs("bytes", request))) {
      while (pieces.stream().noneMatch(LogPiece::isError)
          || pieces.stream().noneMatch(p -> p.text().endsWith(",9999"))) {
        pieces.addAll(feed.next(Await.LIMIT).orElseThrow());
      }
    }
    EngineContract.get(engine.remove(id));

    assertThat(pieces).anyMatch(p -> p.text().equals("o") && !p.isError() && !p.isPartial());
    assertThat(pieces).anyMatch(p -> p.text().equals("e") && p.isError());
    assertThat(pieces).anyMatch(p -> p.text().startsWith("1,2,3,") && !p.isPartial());
  }

  @Test
  void a_container_of_another_swarm_does_not_exist_for_it() throws Exception {
    try (var other = DockerEngines.at(host.socket(), "another-swarm")) {
      var id =
          EngineContract.get(
                  other.create(EngineContract.task("foreign", lasting()), TaskNetworks.NONE))
              .containerId();

      assertThat(EngineContract.get(engine.containers()))
          .noneMatch(found -> found.containerId().equals(id));
      EngineContract.get(other.remove(id));
    }
  }

  @Test
  void it_finds_containers_that_others_attach_to_its_networks() throws Exception {
    var subnet = new BridgeSubnet("10.213.8.0/24", "10.213.8.1", "10.213.8.128/29");
    var network =
        new BridgeNetwork(
            "n8", "plain", "sk-21308", List.of(subnet), 1450, false, true, new TreeMap<>());
    EngineContract.get(engine.createNetwork(network));
    var changes = new LinkedBlockingQueue<String>();
    try (var other = DockerEngines.at(host.socket(), "another-swarm");
        var _ = engine.watchNetworks(() -> changes.add("changed"))) {
      var made =
          EngineContract.get(
              other.create(EngineContract.task("plain", lasting()), TaskNetworks.NONE));
      EngineContract.get(other.start(made.containerId()));
      changes.clear();

      var place =
          new Connection("plain", made.containerId(), List.of("db"), List.of("10.213.8.130"));
      EngineContract.get(engine.connect(place));

      assertThat(changes.poll(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isNotNull();
      var found = EngineContract.get(engine.plainContainers()).getFirst();
      assertThat(found.id()).isEqualTo(made.containerId());
      assertThat(found.places().getFirst().networkId()).isEqualTo("n8");
      assertThat(found.places().getFirst().names()).contains("db").doesNotContain(found.id());
      assertThat(found.places().getFirst().ips()).containsExactly("10.213.8.130");

      EngineContract.get(engine.disconnect(place, false));
      assertThat(EngineContract.get(engine.plainContainers())).isEmpty();
      EngineContract.get(other.remove(made.containerId()));

      made =
          EngineContract.get(
              other.create(EngineContract.task("new", lasting()), TaskNetworks.NONE));
      place = new Connection("plain", made.containerId(), List.of(), List.of());
      EngineContract.get(engine.connect(place));
      var starting = EngineContract.get(engine.startingContainers()).getFirst();
      assertThat(starting.places().getFirst().networkId()).isEqualTo("n8");
      EngineContract.get(other.start(made.containerId()));
      assertThat(starting.resolvConf())
          .isEqualTo(EngineContract.get(engine.plainContainers()).getFirst().resolvConf());
      EngineContract.get(engine.disconnect(place, false));
      EngineContract.get(other.remove(made.containerId()));
    }
    EngineContract.get(engine.removeNetwork(network));
  }

  @Test
  void a_task_is_not_attached_by_hand() throws Exception {
    var made =
        EngineContract.get(engine.create(EngineContract.task("own", lasting()), TaskNetworks.NONE));
    var place = new Connection("bridge", made.containerId(), List.of(), List.of());

    assertThat(EngineContract.failure(engine.disconnect(place, true)).getMessage())
        .endsWith(" is a task of service web, whose networks it has");
    EngineContract.get(engine.remove(made.containerId()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"host", "none", "bridge"})
  void a_container_is_in_the_network_of_its_node_that_it_names(String network) throws Exception {
    var task = EngineContract.task("in-" + network, lasting());
    var target = SampleRecords.networkTarget(network);
    var inside = task.withSpec(task.spec().withNetworks(List.of(target)));
    var id = EngineContract.get(engine.create(inside, TaskNetworks.NONE)).containerId();

    assertThat(inspected(id).at("HostConfig.NetworkMode").text()).isEqualTo(network);
    EngineContract.get(engine.remove(id));
  }

  private Value inspected(String id) {
    var socket = host.socket().toString();
    var docker = Subprocess.of("docker", "-H", socket, "inspect", id).noTimeout().run();
    return JsonText.read(docker.stdout()).items().getFirst();
  }

  @Test
  void a_container_has_the_options_that_dockers_services_lack() throws Exception {
    var json =
        """
        {"OpenStdin": true, "OomScoreAdj": 100,
         "Privileges": {"NoNewPrivileges": true, "AppArmor": {"Mode": "disabled"}},
         "Mounts": [
          {"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {"SizeBytes": 65536, "Mode": 448}},
          {"Type": "volume", "Source": "{{.Service.Name}}-{{.Task.Slot}}", "Target": "/v",
           "VolumeOptions": {"Labels": {"on": "{{.Node.ID}}"},
            "DriverConfig": {"Name": "local", "Options": {"type": "tmpfs", "device": "tmpfs"}}}},
          {"Type": "bind", "Source": "/tmp/skep-made-for-a-test", "Target": "/b",
           "BindOptions": {"CreateMountpoint": true}}],
         "SkepOptions": {"Privileged": true, "ShmSize": 1048576, "IpcMode": "shareable",
          "PidMode": "host", "Domainname": "example.org", "CpuShares": 512, "CpusetCpus": "0",
          "SecurityOpt": ["seccomp=unconfined"], "PullPolicy": "never",
          "Devices": [{"PathOnHost": "/dev/null", "PathInContainer": "/dev/nothing",
           "CgroupPermissions": "r"}]}}
        """;
    var image = ContainerSpec.ofImage(DockerHost.IMAGE).withCommand(List.of("/bin/busybox"));
    var spec =
        ModelJson.read(ContainerSpec.class, json)
            .withImage(image.image())
            .withCommand(image.command());
    var id =
        EngineContract.get(engine.create(EngineContract.task("options", spec), TaskNetworks.NONE))
            .containerId();

    var made = inspected(id);
    EngineContract.get(engine.remove(id));
    var config = made.get("HostConfig");
    spec.options()
        .with("Domainname", Value.nothing())
        .with("PullPolicy", Value.nothing())
        .with("SecurityOpt", Value.nothing())
        .fields()
        .forEach((name, value) -> assertThat(config.get(name)).as(name).isEqualTo(value));
    assertThat(made.at("Config.Domainname").text()).isEqualTo("example.org");
    assertThat(made.at("Config.OpenStdin").isTrue()).isTrue();
    assertThat(config.get("OomScoreAdj").number()).isEqualTo(100);
    assertThat(config.get("SecurityOpt").texts())
        .as("the Engine adds options of its own for a privileged container")
        .contains("apparmor=unconfined", "no-new-privileges=true", "seccomp=unconfined");
    var mounts = config.get("Mounts").items();
    assertThat(mounts.get(0).at("TmpfsOptions.SizeBytes").number()).isEqualTo(65536);
    assertThat(mounts.get(1).get("Source").text()).endsWith("-1").doesNotContain("{{");
    assertThat(mounts.get(1).at("VolumeOptions.Labels.on").text()).isEqualTo("n1");
    assertThat(mounts.get(1).at("VolumeOptions.DriverConfig.Options.type").text())
        .isEqualTo("tmpfs");
    assertThat(config.get("Binds").texts()).containsExactly("/tmp/skep-made-for-a-test:/b:rw");
    Files.deleteIfExists(Path.of("/tmp/skep-made-for-a-test"));
  }

  @Test
  void a_command_that_does_not_exist_fails_in_the_engines_words() throws Exception {
    var spec = ContainerSpec.ofImage(DockerHost.IMAGE).withCommand(List.of("/nosuch"));
    var id =
        EngineContract.get(engine.create(EngineContract.task("nocommand", spec), TaskNetworks.NONE))
            .containerId();
    var error = EngineContract.failure(engine.start(id));

    assertThat(error.kind()).isEqualTo(EngineException.Kind.REFUSED);
    assertThat(error.getMessage()).contains("/nosuch").doesNotStartWith("Status");
  }

  @Test
  void a_health_check_turns_healthy() throws Exception {
    var json =
        """
        {"Image": "%s", "Command": ["/bin/busybox", "sleep", "60"], "StopSignal": "KILL",
         "Healthcheck": {"Test": ["CMD", "/bin/busybox", "true"], "Interval": 200000000}}
        """
            .formatted(DockerHost.IMAGE);
    var id = run(EngineContract.task("checked", ModelJson.read(ContainerSpec.class, json)));
    var changes = new LinkedBlockingQueue<String>();

    try (var _ = engine.watch(new Recorder(changes))) {
      awaitHealth(id, changes);
    }
  }

  private void awaitHealth(String id, LinkedBlockingQueue<String> changes) throws Exception {
    long deadline = System.nanoTime() + Await.LIMIT.toNanos();
    while (EngineContract.get(engine.inspect(id)).health() != Health.HEALTHY) {
      assertThat(deadline - System.nanoTime()).isPositive();
      changes.poll(1, TimeUnit.SECONDS);
    }
  }

  @Test
  void a_spec_reaches_the_container() throws Exception {
    var script =
        """
        busybox test "$NAME" = web.1-on-$NODE || exit 11
        busybox test "$(busybox hostname)" = h-1 || exit 12
        busybox test "$(busybox pwd)" = /bin || exit 13
        busybox test "$(busybox id -u)" = 1000 || exit 14
        busybox grep -q 10.0.0.9 /etc/hosts || exit 15
        busybox test "$(ulimit -n)" = 123 || exit 16
        busybox touch /x && exit 17
        busybox touch /scratch/x || exit 18
        exit 0
        """;
    var json =
        """
        {"Image": "%s", "Command": ["/bin/busybox", "sh", "-c"], "Hostname": "h-{{.Task.Slot}}",
         "Env": ["NAME={{.Service.Name}}.{{.Task.Slot}}-on-{{.Node.ID}}", "NODE=n1"],
         "Dir": "/bin", "User": "1000:1000", "ReadOnly": true, "Init": false,
         "Mounts": [{"Type": "tmpfs", "Target": "/scratch"}], "Hosts": ["10.0.0.9 other"],
         "CapabilityDrop": ["CAP_NET_RAW"], "Ulimits": [{"Name": "nofile", "Soft": 123, "Hard": 123}],
         "Labels": {"a": "b"}, "StopGracePeriod": 1000000000}
        """
            .formatted(DockerHost.IMAGE);
    var spec = ModelJson.read(ContainerSpec.class, json).withArgs(List.of(script));
    var changes = new LinkedBlockingQueue<String>();
    try (var _ = engine.watch(new Recorder(changes))) {
      var id = run(EngineContract.task("spec", spec));
      long deadline = System.nanoTime() + Await.LIMIT.toNanos();
      while (EngineContract.get(engine.inspect(id)).phase() != Phase.EXITED) {
        assertThat(deadline - System.nanoTime()).isPositive();
        changes.poll(1, TimeUnit.SECONDS);
      }

      assertThat(EngineContract.get(engine.inspect(id)).exitCode()).isZero();
    }
  }

  @Test
  void a_restarted_engine_is_noticed_and_its_containers_have_died() throws Exception {
    assumeTrue(host.isPrivate(), "this engine is not ours to restart");
    var changes = new LinkedBlockingQueue<String>();
    var id = run(EngineContract.task("outage", lasting()));
    try (var _ = engine.watch(new Recorder(changes))) {
      host.stopDaemon();
      assertThat(await(changes, "unreachable")).isTrue();
      assertThat(EngineContract.failure(engine.inspect(id)).kind())
          .isEqualTo(EngineException.Kind.UNREACHABLE);

      host.startDaemon();
      assertThat(await(changes, "reachable")).isTrue();
      assertThat(EngineContract.get(engine.inspect(id)).phase()).isEqualTo(Phase.EXITED);
    }
  }

  private static boolean await(LinkedBlockingQueue<String> changes, String wanted)
      throws InterruptedException {
    for (int seen = 0; seen < 1000; seen++) {
      var change = Optional.ofNullable(changes.poll(LIMIT_SECONDS, TimeUnit.SECONDS));
      if (change.isEmpty() || change.get().equals(wanted)) {
        return change.isPresent();
      }
    }
    return false;
  }

  private record Recorder(LinkedBlockingQueue<String> changes) implements Engine.EngineListener {
    @Override
    public void changed(String taskId) {
      changes.add(taskId);
    }

    @Override
    public void reachable(boolean reachable) {
      changes.add(reachable ? "reachable" : "unreachable");
    }
  }

  private TaskContainer exited(String id) throws Exception {
    host.docker("wait " + id);
    return EngineContract.get(engine.inspect(id));
  }

  @Test
  void an_exit_on_a_signal_differs_from_the_end_of_the_work() throws Exception {
    var finished = run(EngineContract.task("finished", shell("exit 0")));
    var stopped = run(EngineContract.task("stopped", lasting()));
    host.docker("exec " + stopped + " /bin/busybox true");
    host.docker("stop " + stopped);

    assertThat(exited(finished).isInterrupted()).isFalse();
    assertThat(exited(stopped).exitCode()).isZero();
    assertThat(exited(stopped).isInterrupted()).isTrue();
    EngineContract.get(engine.remove(finished));
    EngineContract.get(engine.remove(stopped));
  }

  @Test
  void foreign_containers_are_those_of_compose_or_another_swarm() throws Exception {
    var service = "-l com.docker.compose.project=shop -l com.docker.compose.service=";
    var hash = " -l com.docker.compose.config-hash=1";
    var labels =
        Map.of(
            "of-compose", service + "db" + hash,
            "of-other-swarm", service + "db -l skep.swarm.id=other",
            "of-other-service", service + "web" + hash,
            "of-built-image", service + "db",
            "of-this-swarm", service + "db -l skep.swarm.id=swarm-of-this-test" + hash);
    for (var each : labels.entrySet()) {
      host.docker(
          "create --network none --name %s %s %s /bin/busybox sleep 60"
              .formatted(each.getKey(), each.getValue(), DockerHost.IMAGE));
    }
    try {
      host.docker("start of-compose");

      assertThat(EngineContract.get(engine.foreignContainers("shop", "db")))
          .containsExactlyInAnyOrder(
              new ForeignContainer("of-compose", true),
              new ForeignContainer("of-other-swarm", false));
    } finally {
      host.docker("rm -f " + String.join(" ", labels.keySet()));
    }
  }

  @Test
  void a_command_waits_for_a_freeze_of_skep_but_not_for_a_pause() throws Exception {
    var id = run(EngineContract.task("frozen", lasting()));
    var inspect =
        Subprocess.system(
            "docker", "-H", host.socket().toString(), "inspect", "-f", "{{.State.Pid}}", id);
    int pid = Integer.parseInt(inspect.run().stdout().strip());
    var container = new EngineData.RunningUser(id, "frozen", pid, true);
    var data = engine.data().orElseThrow();
    var cgroup = data.freezer(container);
    boolean isVersion1 = Files.exists(cgroup.resolve("freezer.state"));
    var control = cgroup.resolve(isVersion1 ? "freezer.state" : "cgroup.freeze");
    var touch = List.of("/bin/busybox", "touch", "/dev/shm/cancelled");

    data.noteFreeze(container, Instant.now(), Duration.ofHours(1));
    Files.writeString(control, isVersion1 ? "FROZEN" : "1");
    try (var cancelled =
        EngineContract.get(
            engine
                .streams()
                .exec(
                    "frozen",
                    new TaskStreams.ExecRequest(touch, false, false, List.of(), "", "", false)))) {
      cancelled.start();
    }
    var output =
        new FutureTask<>(() ->
            TaskStreamsContract.output(engine, "frozen", "/bin/busybox", "ls", "-a", "/dev/shm"));
    Thread.ofPlatform().start(output);
    Thread.sleep(Duration.ofSeconds(2));
    Files.writeString(control, isVersion1 ? "THAWED" : "0");
    data.noteFreeze(container, Instant.now(), Duration.ZERO);
    assertThat(output.get()).isEqualTo(".\n..\n");

    host.docker("pause " + id);
    assertThatThrownBy(() -> TaskStreamsContract.output(engine, "frozen", "/bin/busybox", "true"))
        .hasMessageContaining("is paused");
    host.docker("rm -f " + id);
  }

  @Test
  void a_tmpfs_has_its_options() throws Exception {
    var mount =
        ModelJson.read(
            ContainerSpec.Mount.class,
            JsonText.write(ServiceParts.tmpfs("/t:exec,uid=1000,gid=5,mode=700,size=1m")));
    var script =
        "busybox grep ' /t ' /proc/mounts | busybox grep -v noexec | busybox grep size=1024k"
            + " && [ $(busybox stat -c %u:%g:%a /t) = 1000:5:700 ]";
    var id = run(EngineContract.task("tmpfs", shell(script).withMounts(List.of(mount))));

    assertThat(exited(id).exitCode()).isZero();
    EngineContract.get(engine.remove(id));
  }
}
