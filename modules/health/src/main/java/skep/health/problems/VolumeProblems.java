package skep.health.problems;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import skep.health.Advice;
import skep.health.BackupText;
import skep.health.DivergedText;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.Remedy;
import skep.health.ServiceHealth;
import skep.health.StandbyText;
import skep.health.Tone;
import skep.health.VolumeText;
import skep.model.Node;
import skep.model.VolumeBackup;
import skep.protocol.DataWarning;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeType;

/// The part of [ProblemList] about volumes and backups.
///
/// @param absent the nodes that take no work
/// @param sink receives each problem with the absent nodes that explain it
record VolumeProblems(
    List<ServiceHealth> services,
    List<Node> nodes,
    List<Node> absent,
    SwarmData data,
    Instant now,
    BiConsumer<Problem, List<Node>> sink) {

  void find() {
    data.volumes().forEach(this::check);
    data.warnings().forEach(this::warning);
    data.volumes().forEach(this::backup);
  }

  private void check(VolumeInfo volume) {
    var obstacle = Optional.of(volume.problem()).filter(text -> !text.isEmpty());
    boolean isHomeAbsent =
        volume.copies(CopyRole.HOME).stream().anyMatch(home -> isAbsent(home.nodeId()));
    var late =
        StandbyText.trouble(volume, now)
            .filter(_ -> StandbyText.isFirstOfGroup(volume) && !isHomeAbsent);
    if (volume.newerCopy().isPresent() && !isHomeAbsent) {
      var text =
          VolumeText.pause(volume)
              .orElse(DivergedText.wentBack(volume.name(), volume.newerCopy().get()));
      add(volume(ProblemKind.VOLUME_WENT_BACK, volume, Tone.BAD, text));
    } else if (obstacle.isPresent() && StandbyText.isPromotable(volume) && !isHomeAbsent) {
      add(volume(ProblemKind.VOLUME_UNAVAILABLE, volume, Tone.BAD, obstacle.get()));
    } else if (obstacle.isPresent() && !isExplained(volume)) {
      boolean isNeeded = volume.type() == VolumeType.LOCAL && !volume.services().isEmpty();
      add(
          volume(
              ProblemKind.VOLUME_UNAVAILABLE,
              volume,
              isNeeded ? Tone.BAD : Tone.WARNING,
              obstacle.get()));
    } else if (volume.pausedAt().isPresent()) {
      var text = VolumeText.pause(volume).orElseThrow();
      add(volume(ProblemKind.VOLUME_COPY, volume, Tone.WARNING, text));
    } else if (late.isPresent()) {
      var holder = volume.standby().orElseThrow().nodeId();
      sink.accept(
          volume(ProblemKind.VOLUME_COPY, volume, Tone.WARNING, late.get()),
          absentNodes(node -> node.id().equals(holder)));
    } else {
      VolumeText.leftovers(volume)
          .ifPresent(text -> add(volume(ProblemKind.VOLUME_COPY, volume, Tone.WARNING, text)));
    }
    if (obstacle.isEmpty()) {
      DivergedText.trouble(volume)
          .ifPresent(text -> add(volume(ProblemKind.VOLUME_DIVERGED, volume, Tone.BAD, text)));
    }
  }

  private void warning(DataWarning warning) {
    if (warning.serviceId().equals(VolumeBackup.OF_SWARM)) {
      var text = warning.text();
      add(
          new Problem(
              ProblemKind.BACKUP_FAILING,
              warning.serviceId(),
              "swarm",
              Tone.BAD,
              text,
              text,
              List.of(),
              BackupText.swarmAdvice(warning.fix())));
      return;
    }
    add(
        new Problem(
            ProblemKind.DATA_LEFT_BEHIND,
            warning.serviceId(),
            warning.service(),
            Tone.WARNING,
            warning.text(),
            warning.text(),
            List.of(warning.service()),
            Advice.of(
                Remedy.byHand(
                    "copy the files to the new node; this warning lasts a day",
                    "skep service why " + warning.service()))));
  }

  /// Failed verification and stopped retention matter all the more when the home is lost.
  private void backup(VolumeInfo volume) {
    for (var problem : BackupText.problems(volume, now)) {
      sink.accept(
          problem,
          absentNodes(node ->
              problem.kind() == ProblemKind.BACKUP_FAILING && ProblemList.hasHomeOn(volume, node)));
    }
  }

  /// Whether the problem of its home, or of a service that it holds back, covers the volume.
  private boolean isExplained(VolumeInfo volume) {
    return volume.copies(CopyRole.HOME).stream().anyMatch(home -> isAbsent(home.nodeId()))
        || services.stream()
            .anyMatch(health -> health.isHeld() && volume.services().contains(health.name()));
  }

  /// Returns a problem of the volume. Diverged data stops no service, so that kind of problem names
  /// no services.
  private Problem volume(ProblemKind kind, VolumeInfo volume, Tone tone, String text) {
    var affected = kind == ProblemKind.VOLUME_DIVERGED ? List.<String>of() : volume.services();
    var advice = Advice.ofVolume(kind, volume, data.volumes(), services, nodes, now);
    return new Problem(kind, volume.name(), volume.name(), tone, text, text, affected, advice);
  }

  private void add(Problem problem) {
    sink.accept(problem, List.of());
  }

  private boolean isAbsent(String nodeId) {
    return absent.stream().anyMatch(node -> node.id().equals(nodeId));
  }

  private List<Node> absentNodes(Predicate<Node> test) {
    return absent.stream().filter(test).toList();
  }
}
