package skep.shell.rehearse;

import java.util.Locale;
import skep.model.ClusterInfo;
import skep.protocol.model.RehearsalReport.FailureVerdict;

/// The values of `--fail-on`.
enum FailOn {
  QUORUM,
  DOWN,
  SHORT,
  VOLUME,
  DATA,
  IMAGE,
  ANY;

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isMetBy(FailureVerdict verdict) {
    return switch (this) {
      case QUORUM -> !verdict.quorumHolds();
      case DOWN ->
          verdict.services().stream().anyMatch(service -> service.running() == 0)
              || verdict.clusters().stream()
                  .anyMatch(it -> !ClusterInfo.isMajority(it.running(), it.wanted()));
      case SHORT -> !verdict.services().isEmpty() || !verdict.clusters().isEmpty();
      case VOLUME -> verdict.volumes().stream().anyMatch(volume -> !volume.hasFallback());
      case DATA ->
          VOLUME.isMetBy(verdict)
              || !verdict.perNodeVolumes().isEmpty()
              || !verdict.bindMounts().isEmpty();
      case IMAGE -> !verdict.images().isEmpty();
      case ANY ->
          QUORUM.isMetBy(verdict)
              || SHORT.isMetBy(verdict)
              || DATA.isMetBy(verdict)
              || IMAGE.isMetBy(verdict);
    };
  }
}
