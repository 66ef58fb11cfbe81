package skep.project.restore;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.VolumeBackups.DumpLoad;
import skep.common.ProjectContext;
import skep.model.BackupPlan;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.ServiceSpec;
import skep.project.restore.RestorePlan.RestoreAbilities;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData.DataUse;

/// The services of a project that is being restored, which need not be deployed.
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
        .or(
            () ->
                ProjectBackup.of(spec.labels()).map(it -> it.optionsFor(it.methodOf(use.mount()))))
        .map(BackupOptions::plan)
        .filter(plan -> plan.service().isEmpty() || plan.service().equals(spec.name()))
        .flatMap(BackupPlan::loadCommand)
        .map(command -> new DumpLoad(spec, use.volume(), command));
  }

  @Override
  public Optional<String> refusal(Node node, Set<String> services) {
    var asked = specs.values().stream().filter(spec -> services.contains(spec.name())).toList();
    var path = ApiPath.of("skep", "restore-nodes", node.id());
    try {
      var response =
          context.api().post(path, "{\"Services\":%s}".formatted(ModelJson.write(asked)));
      return ModelJson.readList(String.class, response).stream().findFirst();
    } catch (ApiException e) {
      if (e.status() != 404) {
        throw e;
      }
      return Optional.empty(); // An older leader cannot tell.
    }
  }
}
