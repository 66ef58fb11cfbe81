package skep.watch;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import skep.client.DataWarning;
import skep.model.Node;
import skep.model.VolumeBackup;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.CopyRole;
import skep.model.VolumeInfo.NewerCopy;
import skep.model.VolumeInfo.VolumeType;
import skep.view.BackupText;
import skep.view.DivergedText;
import skep.view.Problem;
import skep.view.ProblemKind;
import skep.view.ProblemStep.StepKind;
import skep.view.ServiceHealth;
import skep.view.StandbyText;
import skep.view.Tone;
import skep.view.VolumeText;

/// The part of [ProblemList] about volumes and backups.
///
/// @param absent the nodes that take no work
/// @param sink receives each problem with the absent nodes that explain it
record VolumeProblems(
    List<ServiceHealth> services,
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
      wentBack(volume, volume.newerCopy().get());
    } else if (obstacle.isPresent() && StandbyText.isPromotable(volume) && !isHomeAbsent) {
      add(
          volume(
              ProblemKind.VOLUME_UNAVAILABLE,
              volume,
              Tone.BAD,
              obstacle.get() + "; " + StandbyText.advice(volume, now)));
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
      diverged(volume);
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
              warning.fix().orElse("skep swarm backup"),
              List.of(),
              List.of(
                  StepKind.BACK_UP.of(VolumeBackup.OF_SWARM),
                  StepKind.RESUME_RETENTION.of(VolumeBackup.OF_SWARM))));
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
            "skep service why " + warning.service(),
            List.of(warning.service()),
            List.of(StepKind.EXPLAIN.of(warning.service()))));
  }

  private void wentBack(VolumeInfo volume, NewerCopy copy) {
    var name = volume.name();
    var text = VolumeText.pause(volume).orElse(DivergedText.wentBack(name, copy));
    var fix = DivergedText.choice(name, copy);
    var steps = List.of(StepKind.RECOVER_VOLUME.of(name));
    add(
        new Problem(
            ProblemKind.VOLUME_WENT_BACK,
            name,
            name,
            Tone.BAD,
            text,
            text,
            fix,
            volume.services(),
            steps));
  }

  private void diverged(VolumeInfo volume) {
    var name = volume.name();
    DivergedText.trouble(volume)
        .map(
            text ->
                new Problem(
                    ProblemKind.VOLUME_DIVERGED,
                    name,
                    name,
                    Tone.BAD,
                    text,
                    text,
                    DivergedText.fix(volume),
                    List.of(),
                    List.of(StepKind.RECOVER_VOLUME.of(name))))
        .ifPresent(this::add);
  }

  /// Failed verification and stopped retention matter all the more when the home is lost.
  private void backup(VolumeInfo volume) {
    for (var problem : BackupText.problems(volume, now)) {
      sink.accept(
          problem,
          absentNodes(
              node ->
                  problem.kind() == ProblemKind.BACKUP_FAILING
                      && ProblemList.hasHomeOn(volume, node)));
    }
  }

  /// Whether the problem of its home, or of a service that it holds back, covers the volume.
  private boolean isExplained(VolumeInfo volume) {
    return volume.copies(CopyRole.HOME).stream().anyMatch(home -> isAbsent(home.nodeId()))
        || services.stream()
            .anyMatch(health -> health.isHeld() && volume.services().contains(health.name()));
  }

  private static Problem volume(ProblemKind kind, VolumeInfo volume, Tone tone, String text) {
    var name = volume.name();
    return new Problem(
        kind,
        name,
        name,
        tone,
        text,
        text,
        "skep volume inspect --pretty " + name,
        volume.services(),
        List.of(StepKind.RECOVER_VOLUME.of(name)));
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
