package skep.project.restore;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import skep.common.BackupsApi;
import skep.common.ProjectContext;
import skep.model.BackupPlan;
import skep.model.Node;
import skep.model.ServiceSpec;
import skep.project.restore.RestorePlan.RestoreAbilities;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData.DataUse;

/// The services of a project that is being restored. They need not be deployed yet.
///
/// @param specs by name, with their final mounts
record RestoredProject(ProjectContext context, Map<String, ServiceSpec> specs, List<DataUse> uses)
    implements RestoreAbilities {
  @Override
  public Optional<DumpLoad> load(String volume) {
    return uses.stream()
        .filter(use -> use.volume().equals(volume))
        .flatMap(use -> load(use).stream())
        .findFirst();
  }

  private Optional<DumpLoad> load(DataUse use) {
    var spec = Objects.requireNonNull(specs.get(use.service()));
    return use.labels()
        .or(() ->
            ProjectBackup.of(spec.labels()).map(it -> it.optionsFor(it.methodOf(use.mount()))))
        .map(BackupOptions::plan)
        .filter(plan -> plan.service().isEmpty() || plan.service().equals(spec.name()))
        .flatMap(BackupPlan::loadCommand)
        .map(command -> new DumpLoad(spec, use.volume(), command));
  }

  @Override
  public Optional<String> refusal(Node node, Set<String> services) {
    var asked = specs.values().stream().filter(spec -> services.contains(spec.name())).toList();
    return context.send(BackupsApi.restoreRefusal(node.id(), asked));
  }
}
