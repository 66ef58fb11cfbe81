package skep.cluster.node.agent;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.agent.Agent;
import skep.cluster.agent.CopyWorker;
import skep.cluster.agent.LogKeeper;
import skep.cluster.agent.MountPreparer;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.nodes.ClockProbe;
import skep.cluster.api.nodes.ProbeStream;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.containers.ContainerCalls;
import skep.cluster.containers.MountCalls;
import skep.cluster.containers.RegistryCalls;
import skep.cluster.containers.RepeatedCalls;
import skep.cluster.containers.SavedLogCalls;
import skep.cluster.containers.TaskPipes;
import skep.cluster.containers.VolumeCalls;
import skep.cluster.containers.saved.LogSaver;
import skep.cluster.containers.saved.LogStore;
import skep.cluster.data.backups.NodeBackups;
import skep.cluster.data.backups.ScratchStarter;
import skep.cluster.data.copier.MemoryCopier;
import skep.cluster.data.copier.NodeCopier;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.files.NodeFiles;
import skep.cluster.delivery.EndedContainers;
import skep.cluster.delivery.NodeImages;
import skep.cluster.engine.EngineDisks;
import skep.cluster.engine.TaskContainer;
import skep.cluster.node.agent.AgentRuntime.Means;
import skep.cluster.overlay.linux.NetworkNamespace;
import skep.cluster.session.AgentMessage;
import skep.cluster.transfer.Transfers;
import skep.protocol.BackupCalls;
import skep.protocol.MountSources;
import skep.protocol.NodeDisks;
import skep.protocol.PushedImages;
import skep.protocol.RegistryRequests;
import skep.protocol.TransferGrant;
import skep.protocol.model.Backup;

/// What a node does beside running tasks: it keeps project files, images, copies of volumes,
/// backups and logs, and answers the leader's calls about them. It opens no connection to another
/// node itself.
final class NodeServices implements AutoCloseable {
  private final RepeatedCalls repeatedCalls = new RepeatedCalls();
  private final Means means;
  private final Transfers transfers;
  private final Supplier<Agent> agent;
  private final FenceRequests fence;
  private final LogStore savedLogs;
  private final LogSaver logSaver;
  private final ContainerCalls desk;
  private final RegistryCalls registries;
  private final NodeFiles files;
  private final VolumeCopier copier;
  private final NodeBackups backups;
  private final Optional<NodeImages> images;

  /// @param transfers get this node's handlers, and are closed with it
  /// @param agent is asked for only after this constructor has returned
  NodeServices(
      String clusterId,
      SwarmApi api,
      Transfers transfers,
      Path stateDirectory,
      Means means,
      NodeFiles.Settings fileSettings,
      Supplier<CompletableFuture<Backup>> swarmState,
      InstantSource clock,
      Supplier<Agent> agent) {
    this.means = means;
    this.transfers = transfers;
    this.agent = agent;
    this.fence = new FenceRequests(stateDirectory.resolve("fence"), fileSettings.nodeId(), agent);
    this.files = new NodeFiles(fileSettings, means.engine().mounts(), transfers);
    this.copier = copier(fileSettings.nodeId(), clock);
    this.registries = new RegistryCalls(means.engine().registries());
    transfers.register(
        MountSources.PULL,
        (grant, stream) ->
            new MountCalls(means.engine()).pull(grant, stream, registries::withLogin));
    transfers.register(
        MountSources.USER, (_, stream) -> new MountCalls(means.engine()).user(stream));
    means.engine().disks().ifPresent(disks -> disks.watchState(stateDirectory));
    new TaskPipes(
            means.engine().streams(),
            means.engine().access(),
            (file, dial) -> new NetworkNamespace(file).call(dial),
            stateDirectory.resolve("spool"),
            means.engine()::containerOf)
        .register(transfers::register);
    this.images =
        means
            .engine()
            .images()
            .map(engine ->
                new NodeImages(
                    engine,
                    means.dialer(),
                    stateDirectory.resolve("images"),
                    new LeaderCalls(api),
                    new EndedContainers(this::endedContainers, this::saveAndRemove),
                    transfers,
                    clock));
    var scratch =
        new ScratchStarter(means.engine().scratch(), new MountCalls(means.engine())::pull, files);
    this.backups =
        new NodeBackups(
            copier, means.engine().streams(), scratch, clock, transfers::register, swarmState);
    this.savedLogs = new LogStore(stateDirectory.resolve("logs"), clusterId, clock);
    this.logSaver = new LogSaver(savedLogs, means.engine().streams());
    this.desk =
        new ContainerCalls(
            means.engine().streams(),
            SimulatedLoad.ofHost(means.engine()),
            clock,
            means.ingress().requestLog(),
            new VolumeCalls(means.engine().volumes(), this::reportVolumes),
            new SavedLogCalls(savedLogs, logSaver, this::containers));
  }

  private VolumeCopier copier(String nodeId, InstantSource clock) {
    var volumes = means.engine().volumes();
    var data = means.engine().data();
    Runnable report =
        () -> {
          var _ = reportVolumes();
        };
    return data.isPresent() && means.copier().isPresent()
        ? new NodeCopier(nodeId, volumes, data.get(), means.copier().get(), transfers, report)
        : new MemoryCopier(nodeId, volumes, transfers, clock, report);
  }

  FenceRequests fence() {
    return fence;
  }

  MountPreparer mounts() {
    return files;
  }

  CopyWorker copies() {
    return new ThreadedCopyWorker(copier, new MountCalls(means.engine()));
  }

  LogKeeper logs() {
    return logSaver::save;
  }

  /// Also starts the agent, which needs the images to be ready first.
  void start() {
    images.ifPresent(NodeImages::start);
    fence.load();
    agent.get().start();
    files.start();
    backups.start();
    logSaver.start();
  }

  private CompletableFuture<?> reportVolumes() {
    return agent.get().reportVolumes();
  }

  private CompletableFuture<List<TaskContainer>> containers() {
    return agent.get().containers();
  }

  private CompletableFuture<List<TaskContainer>> endedContainers() {
    return agent.get().endedContainers();
  }

  private CompletableFuture<Void> saveAndRemove(TaskContainer container) {
    return logSaver
        .save(container)
        .thenCompose(_ -> means.engine().remove(container.containerId()));
  }

  /// Blocks until the response is known.
  ApiResponse response(AgentMessage.Call call) {
    return switch (call.path()) {
      case ProbeStream.PATH -> NodeProbes.run(call.body(), means);
      case ClockProbe.PATH -> ClockProbe.response(InstantSource.system().instant());
      case TransferGrant.ANNOUNCE_PATH -> NodeTransfers.announced(transfers, call);
      case MountCalls.PATH ->
          repeatedCalls.respond(call, () -> new MountCalls(means.engine()).respond(call.body()));
      case NodeDisks.LOCAL_PATH ->
          ApiResponse.json(
              200, means.engine().disks().map(EngineDisks::measure).orElse(NodeDisks.missing("")));
      case RegistryRequests.LOCAL_PATH -> registries.respond(call.body());
      case PushedImages.SYNC_PATH -> {
        images.ifPresent(NodeImages::requestReport);
        yield ApiResponse.empty(204);
      }
      case BackupCalls.RUN_PATH, BackupCalls.CANCEL_PATH, BackupCalls.TICKET_PATH ->
          BackupResponses.to(call, backups);
      default -> desk.answer(call);
    };
  }

  void reseal() throws IOException {
    files.reseal();
  }

  List<String> failingJobs() {
    return Stream.concat(files.jobs().stream(), Stream.of(backups.cleanup()))
        .flatMap(job -> job.problem().stream())
        .toList();
  }

  /// Deletes the project files and the saved logs, for a node that has left its swarm.
  void clear() {
    files.clear();
    logSaver.close();
    savedLogs.deleteAll();
  }

  @Override
  public void close() {
    backups.close();
    images.ifPresent(NodeImages::close);
    transfers.close();
    copier.close();
    files.close();
    desk.close();
    logSaver.close();
  }
}
