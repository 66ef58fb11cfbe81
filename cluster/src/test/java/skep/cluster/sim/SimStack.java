package skep.cluster.sim;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.cluster.engine.TaskContainer;
import skep.core.SampleRecords;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.core.store.Batch;
import skep.core.store.StoreAction;
import skep.core.store.StoredObjects;
import skep.core.volumes.VolumeFacts;
import skep.model.ModelJson;
import skep.model.NodeVolumes;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.model.Volume.Storage;

/// A stack with data and a secret, the operator who keeps deploying and removing it, and the
/// invariants of its volumes. The content of a volume is a counter that each starting container
/// raises: it must find the last value that was written anywhere.
final class SimStack {
  static final String NAME = "shop";

  /// Sends a request until its fate is known.
  interface Client {
    void ask(String requestId, ControlRequest request);
  }

  private final SimScheduler world;
  private final SimCluster cluster;
  private final Client client;
  private final Random random;
  private final boolean hasHomes;

  /// The last value written, by volume.
  private final SortedMap<String, Long> written = new TreeMap<>();

  /// Ids of all tasks that ever had a node.
  private final Set<String> assigned = new TreeSet<>();

  /// By volume: the tasks from before its last promotion, whose writes are lost.
  private final Map<String, Set<String>> cutOff = new TreeMap<>();

  /// Name of the service, by the id of each task that ever existed.
  private final Map<String, String> services = new TreeMap<>();

  private final Set<String> vanished = new TreeSet<>();
  private boolean losesVolumes = true;
  private long writes;
  private int requests;
  private int secret;
  private boolean isOver;

  /// @param hasHomes false marks the volumes as scratch, to show that the invariant can fail
  SimStack(SimScheduler world, SimCluster cluster, Client client, boolean hasHomes) {
    this.world = world;
    this.cluster = cluster;
    this.client = client;
    this.random = world.random("stack");
    this.hasHomes = hasHomes;
  }

  void start() {
    world.schedule(Duration.ofSeconds(2), this::operate);
  }

  void stop() {
    isOver = true;
  }

  void committed(Batch batch) {
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(Task task)) {
        services.put(task.id(), task.serviceName());
        task.nodeId().ifPresent(_ -> assigned.add(task.id()));
      }
    }
  }

  void started(SimCluster.Host host, String taskId) {
    var running = new ArrayList<TaskContainer>();
    host.engine.forEachRunning((_, container) -> running.add(container));
    var own =
        running.stream().filter(each -> each.taskId().equals(taskId)).findFirst().orElseThrow();
    var service = services.getOrDefault(taskId, "");
    for (var volume : own.written()) {
      write(host, taskId, volume, "starts");
      long writers =
          running.stream()
              .filter(each ->
                  each.written().contains(volume) && service.equals(services.get(each.taskId())))
              .count();
      if (hasHomes && writers > 1) {
        throw new AssertionError(
            "two tasks of %s write %s on %s".formatted(service, volume, host.name));
      }
    }
  }

  private void write(SimCluster.Host host, String taskId, String volume, String verb) {
    long found = host.content.getOrDefault(volume, 0L);
    host.content.put(volume, ++writes);
    if (cutOff.getOrDefault(volume, Set.of()).contains(taskId)) {
      return;
    }
    if (found != written(volume)) {
      throw new AssertionError(
          "%s %s on empty or older data: %s on %s has write %d, not %d"
              .formatted(services.get(taskId), verb, volume, host.name, found, written(volume)));
    }
    written.put(volume, writes);
  }

  /// Each running container writes once more.
  void writeAll() {
    for (var host : cluster.hosts().values()) {
      host.engine.forEachRunning(
          (_, each) -> each.written().forEach(name -> write(host, each.taskId(), name, "runs")));
    }
  }

  long written(String volume) {
    return written.getOrDefault(volume, 0L);
  }

  /// A promotion gives up the later writes, and those of the tasks that may still run.
  void goBackTo(String volume, long write) {
    written.put(volume, write);
    cutOff.put(volume, new TreeSet<>(assigned));
  }

  /// Nobody deletes volumes behind skep's back.
  void keepVolumes() {
    losesVolumes = false;
  }

  private void operate() {
    if (isOver) {
      return;
    }
    switch (random.nextInt(10)) {
      case 0, 1 -> remove();
      case 2 -> {
        remove();
        world.schedule(Duration.ofMillis(random.nextInt(500)), this::deploy);
      }
      case 3 -> markedVolume().ifPresent(this::leaveOlderCopy);
      case 4, 5 -> markedVolume().filter(_ -> losesVolumes).ifPresent(this::vanish);
      default -> deploy();
    }
    world.schedule(Duration.ofSeconds(3 + random.nextInt(40)), this::operate);
  }

  /// A database that asks for start-first, two services and a job that share volumes, and a volume
  /// for each slot. A new secret replaces all tasks.
  void deploy() {
    secret += random.nextInt(2);
    var data =
        Base64.getEncoder().encodeToString(("password" + secret).getBytes(StandardCharsets.UTF_8));
    var startFirst =
        new UpdateConfig(1, Optional.empty(), "continue", Optional.empty(), 0, "start-first");
    send(
        List.of(StoredObjects.file("password", data)),
        List.of(
            service(
                    "db",
                    ServiceMode.replicated(isOver || random.nextInt(6) > 0 ? 1 : 0),
                    "rows",
                    "wal")
                .withUpdateConfig(Optional.of(startFirst)),
            service("app", ServiceMode.replicated(1), "files"),
            service("worker", ServiceMode.replicated(1), "files", "queue"),
            service("dump", SampleRecords.jobMode(1, 1), "rows"),
            service("kv", ServiceMode.replicated(1 + random.nextInt(3)), "kv-{{.Task.Slot}}")));
  }

  void remove() {
    send(List.of(), List.of());
  }

  private void send(List<FileSpec> secrets, List<ServiceSpec> specs) {
    client.ask(
        "stack " + ++requests, SampleDeploys.of(NAME, List.of(), secrets, List.of(), specs, true));
  }

  private ServiceSpec service(String name, ServiceMode mode, String... volumes) {
    var mounts =
        Stream.of(volumes)
            .map(volume ->
                """
                {"Source":"%1$s","Target":"/%1$s","VolumeOptions":{"Labels":{"skep.scratch":"%2$s"}}}
                """
                    .formatted(volume, !hasHomes))
            .toList();
    var json =
        """
        {"Name":"%s","Labels":{"com.docker.stack.namespace":"%s"},
         "TaskTemplate":{"ContainerSpec":{"Image":"web","Mounts":%s,
           "Secrets":[{"SecretName":"password","File":{"Name":"password","UID":"0","GID":"0","Mode":292}}]}}}
        """
            .formatted(name, NAME, mounts);
    return ModelJson.read(ServiceSpec.class, json).withMode(mode);
  }

  /// A volume with data that has not vanished yet.
  private Optional<Volume> markedVolume() {
    var marked =
        cluster.committed().all(Volume.KIND).values().stream()
            .filter(
                volume -> written.containsKey(volume.name()) && !vanished.contains(volume.name()))
            .filter(volume ->
                volume.homes().stream().anyMatch(home -> home.state() == HomeState.MARKED))
            .toList();
    return marked.isEmpty()
        ? Optional.empty()
        : Optional.of(marked.get(random.nextInt(marked.size())));
  }

  private void leaveOlderCopy(Volume volume) {
    var host = anyHost();
    if (!host.engine.disk.containsKey(volume.name())) {
      host.engine.volumes.create(volume.name(), Storage.LOCAL);
      host.content.put(volume.name(), written.getOrDefault(volume.name(), 0L) - 1);
    }
  }

  /// Somebody deletes an idle volume behind skep's back, and perhaps creates it again. Later the
  /// operator restores the data on some host, and says so.
  private void vanish(Volume volume) {
    var name = volume.name();
    var home = volume.homes().getFirst();
    var host =
        cluster.hosts().values().stream()
            .filter(each -> SimCluster.nodeId(each.name).equals(home.nodeId()))
            .findFirst()
            .orElseThrow();
    if (host.engine.all().values().stream()
        .anyMatch(
            each -> each.phase() != TaskContainer.Phase.EXITED && each.written().contains(name))) {
      return;
    }
    vanished.add(name);
    host.engine.disk.remove(name);
    host.content.remove(name);
    if (random.nextBoolean()) {
      host.engine.volumes.create(name, Storage.LOCAL);
    }
    // The other volumes have to stay beside a second one.
    var target = name.startsWith("kv") ? anyHost() : host;
    world.schedule(
        Duration.ofSeconds(random.nextInt(90)),
        () -> restore(name, target, home.marker().generation()));
  }

  private void restore(String name, SimCluster.Host host, long generation) {
    host.engine.volumes.create(name, Storage.LOCAL);
    host.content.put(name, written.getOrDefault(name, 0L));
    setHome(name, host, generation);
  }

  /// Repeats the request, which is refused until the host has reported its copy.
  private void setHome(String name, SimCluster.Host host, long generation) {
    if (new VolumeFacts(cluster.committed()).homes(name).getFirst().marker().generation()
        == generation) {
      client.ask(
          "home " + name,
          new ControlRequest.SetVolumeHome(
              name, SimCluster.nodeId(host.name), Optional.empty(), false));
      world.schedule(Duration.ofSeconds(15), () -> setHome(name, host, generation));
    }
  }

  private SimCluster.Host anyHost() {
    return List.copyOf(cluster.hosts().values()).get(random.nextInt(cluster.hosts().size()));
  }

  /// What does not run although all is healed; empty when the whole stack does.
  Optional<String> whatIsMissing() {
    var state = cluster.committed();
    if (!state.serviceIds().containsKey("db")) {
      return Optional.of("the stack is not deployed: " + state.all(Volume.KIND).values());
    }
    for (var service : state.services().values()) {
      var tasks = state.tasksOfService(service.id()).values();
      long done =
          tasks.stream()
              .filter(task ->
                  (task.isLive() && task.state() == TaskState.RUNNING)
                      || (service.spec().mode().isJob() && task.state() == TaskState.COMPLETE))
              .count();
      if (service.stack().equals(NAME) && done < service.spec().mode().replicas()) {
        return Optional.of(
            service.name()
                + " does not run"
                + ClusterRun.lines(tasks)
                + "\n"
                + state.all(Volume.KIND).values()
                + "\n"
                + state.all(NodeVolumes.KIND).values());
      }
    }
    return Optional.empty();
  }
}
