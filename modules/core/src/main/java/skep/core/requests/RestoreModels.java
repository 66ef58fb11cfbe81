package skep.core.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.base.text.ShellWords;
import skep.core.images.RegistryLogins;
import skep.core.scheduler.Scheduler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.BackupSources;
import skep.core.volumes.VerifyRuns;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Service;
import skep.model.ServiceBuilder;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.VolumeBackup.BackupRun;
import skep.protocol.BackupCalls.ScratchModel;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.spec.DataMounts;
import skep.spec.DataMounts.VolumeUse;

/// Builds model tasks, which are never stored, for services whose data is restored or verified.
/// Those services need not be deployed.
public record RestoreModels(ClusterState state) {
  /// The model for a verification that runs a command or loads a dump.
  public Optional<ScratchModel> of(String volume, BackupRun run) {
    var command = run.plan().loadCommand().orElse("");
    return run.verify()
        .flatMap(job -> state.service(job.serviceId()))
        .map(service -> model(service, volume, command, run.source().nodeId()));
  }

  /// @throws ControlException if a secret or config is missing
  public ScratchModel of(DumpLoad load, String nodeId) {
    var spec = FileRules.referenced(state, load.service(), FileRules.VersionChoice.CREATED);
    return model(unstored(spec), load.volume(), load.command(), nodeId);
  }

  private ScratchModel model(Service service, String volume, String command, String nodeId) {
    var slots = BackupSources.slots(volume, service);
    slots.removeIf(it ->
        DataMounts.volumes(service, it).stream().map(VolumeUse::name).noneMatch(volume::equals));
    int slot = slots.isEmpty() ? 1 : slots.first();
    var task =
        DataMounts.newTask(service, slot)
            .withNodeId(Optional.of(nodeId))
            .withServiceLabels(service.labels());
    var files = new TreeMap<String, FileSpec>();
    for (var use : service.taskSpec().containerSpec().files()) {
      state.fileData(use).ifPresent(data -> files.put(use.dataId(), data));
    }
    var mounts = VerifyRuns.mounts(volume, task, Optional.of(service));
    return new ScratchModel(RegistryLogins.forNode(state, task), files, mounts, volume, command);
  }

  /// Returns why the scheduler would not place a task of each of these services on `node`, in
  /// addition to the node's present tasks; empty if it would.
  public Optional<String> refusal(List<ServiceSpec> specs, Node node) {
    var draft = new Draft(state);
    var tasks = new ArrayList<Task>();
    var placed =
        state.tasksOfNode(node.id()).values().stream()
            .filter(Task::isLive)
            .map(Task::serviceName)
            .toList();
    for (var spec : specs) {
      var unmet = unmetConstraint(spec.name(), node);
      if (unmet.isPresent()) {
        return unmet;
      }
      if (!placed.contains(spec.name())) {
        var service = unstored(spec);
        draft.put(service);
        tasks.add(DataMounts.newTask(service, 1).withEndpoint(spec.endpointSpec()));
      }
    }
    return Scheduler.refusal(draft.state(), tasks, node);
  }

  /// Returns the constraint of the deployed service that excludes `node`, as a message. The
  /// deployed spec matters, because the data moves before the Compose files are deployed.
  private Optional<String> unmetConstraint(String service, Node node) {
    return state.service(state.serviceIds().getOrDefault(service, "")).stream()
        .filter(it -> !it.rules().bindsDirectory())
        .flatMap(it -> it.taskSpec().placement().constraints().stream())
        .filter(it -> !Constraint.allMet(List.of(it), node))
        .map(it ->
            "the deployed %1$s excludes %2$s; `skep service update -d --constraint-rm %3$s %1$s` allows it"
                .formatted(service, node.name(), ShellWords.quoted(it)))
        .findFirst();
  }

  private Service unstored(ServiceSpec spec) {
    return ServiceBuilder.builder()
        .id(state.serviceIds().getOrDefault(spec.name(), spec.name()))
        .spec(spec)
        .build();
  }
}
