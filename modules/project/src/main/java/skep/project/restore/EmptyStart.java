package skep.project.restore;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.common.Danger;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.Question;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.compose.StackSpecs;
import skep.core.volumes.InPlaceVolumes;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.model.Service;
import skep.project.env.DeployedProject.DeployedPart;
import skep.project.stack.SpecJson;
import skep.project.volume.BackupClient;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData;
import skep.text.Failures;

/// Asks before a project starts on empty volumes although its repository has snapshots of them from
/// another swarm, as after a disaster. A repository that cannot be read may have such snapshots.
///
/// @param accepted the volumes that the user lets start empty
public record EmptyStart(PlanContext context, List<String> accepted, boolean isDry) {
  /// @param failure why the repository cannot be read
  record Contents(List<BackupSnapshot> snapshots, Optional<String> failure) {}

  /// Lists a repository. The request carries the credentials that the files define, so that the
  /// swarm stores nothing before the user has answered.
  record ListSnapshots(SortedMap<String, String> repository, SortedMap<String, String> secrets)
      implements Question<Contents> {
    @Override
    public Contents ask(ProjectContext context) {
      var client = new BackupClient(context, "repository");
      var snapshots = new ArrayList<BackupSnapshot>();
      try {
        var nodes = client.readyNodes();
        // Any node reads a server. A directory may be on any of them.
        for (var node :
            nodes.stream()
                .limit(repository.getOrDefault("repo", "").startsWith("/") ? nodes.size() : 1)
                .toList()) {
          snapshots.addAll(client.snapshotsIfAny(node, repository, secrets));
        }
        return new Contents(
            snapshots, Optional.of("no node is ready").filter(_ -> nodes.isEmpty()));
      } catch (ApiException e) {
        return new Contents(snapshots, Optional.of(ApiException.reason(e)));
      } catch (UserError e) {
        if (e.exit() != Exit.FAILED) {
          throw e;
        }
        return new Contents(snapshots, Optional.of(Failures.message(e)));
      }
    }
  }

  /// @param specs with their final mounts
  /// @param parts of the running release
  /// @throws UserError with exit code 9 if consent is missing
  public void check(StackSpecs specs, List<Service> deployed, List<DeployedPart> parts) {
    var services = SpecJson.read(specs).values();
    if (!ProjectData.hasSettings(services)) {
      return;
    }
    var known = context.get(VolumesApi.list());
    var data = ProjectData.of(services, known);
    var findings = new TreeMap<String, SortedSet<String>>();
    for (var use : data.uses()) {
      // A volume that the files have gained since the project's last deployment has no past.
      boolean isAdded =
          !deployed.isEmpty()
              && (deployed.stream().anyMatch(it -> it.name().equals(use.service()))
                  || parts.stream().noneMatch(it -> it.app().omitted().contains(use.service())));
      if (!isAdded
          && !use.mount().readOnly()
          && !data.isExcluded(use)
          && !accepted.contains(use.volume())
          && isEmpty(use.volume(), known)) {
        data.settings()
            .map(ProjectBackup::options)
            .filter(_ -> use.labels().isEmpty())
            .or(use::labels)
            .flatMap(options -> finding(use.volume(), options, specs))
            .ifPresent(it -> findings.computeIfAbsent(it, _ -> new TreeSet<>()).add(use.volume()));
      }
    }
    if (!findings.isEmpty()) {
      var text =
          findings.entrySet().stream()
              .map(it ->
                  "%s would start empty, but %s"
                      .formatted(String.join(", ", it.getValue()), it.getKey()))
              .collect(joining("; "));
      var flags =
          findings.values().stream()
              .flatMap(Collection::stream)
              .map(it -> "--empty-volume " + it)
              .collect(joining(" "));
      new Danger(
              text,
              "`skep up --restore` restores what the repository has; to start without that, add `%s`"
                  .formatted(flags))
          .confirm(context, isDry, false, "Start empty?");
    }
  }

  private static boolean isEmpty(String name, List<VolumeInfo> known) {
    var directory = InPlaceVolumes.directory(name);
    return directory.isPresent()
        ? ProjectRestore.isEmptyDirectory(directory.get())
        : known.stream()
            .noneMatch(
                it -> it.name().equals(name) && it.copies().stream().anyMatch(CopyInfo::exists));
  }

  private Optional<String> finding(String volume, BackupOptions options, StackSpecs specs) {
    var secrets = new TreeMap<String, String>();
    specs.secrets().forEach((name, spec) -> secrets.put(name, spec.get("Data").text()));
    secrets.keySet().retainAll(options.repository().secretNames());
    var contents = context.answer(new ListSnapshots(ProjectRestore.repository(options), secrets));
    var own = context.get(ManagersApi.status()).clusterId();
    return contents.snapshots().stream()
        .filter(it -> it.volumes().contains(volume) && !it.swarm().equals(own))
        .map(BackupSnapshot::takenAt)
        .max(Comparator.naturalOrder())
        .map(at ->
            "the repository has another swarm's backup from " + BackupText.ago(at, context.now()))
        .or(() ->
            contents.failure().map(it -> "skep cannot look for backups: " + SafeText.line(it)));
  }
}
