package skep.health;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import skep.model.ClusterInfo;
import skep.protocol.model.RehearsalReport;
import skep.protocol.model.RehearsalReport.FailureVerdict;
import skep.protocol.model.RehearsalReport.LostImage;
import skep.protocol.model.RehearsalReport.LostVolume;
import skep.protocol.model.RehearsalReport.ShortService;
import skep.protocol.model.RehearsalReport.SurvivingCopy;

/// One consequence of a rehearsed failure, in the words of every interface.
///
/// @param subject what it is about, such as `db` or `volume pgdata`
/// @param reason may be empty
public record RehearsalLine(Effect effect, String subject, String reason) {

  /// Kinds of consequences, the most urgent first.
  public enum Effect {
    NO_QUORUM("NO QUORUM", Tone.BAD),
    DOWN("DOWN", Tone.BAD),
    LOST("LOST", Tone.BAD),
    SHORT("SHORT", Tone.WARNING),
    FALLBACK("FALLBACK", Tone.WARNING),
    OK("ok", Tone.GOOD);

    private final String word;
    private final Tone tone;

    Effect(String word, Tone tone) {
      this.word = word;
      this.tone = tone;
    }

    public String word() {
      return word;
    }

    public Tone tone() {
      return tone;
    }
  }

  /// The consequences of a verdict, the most urgent first; empty if there are none.
  public static List<RehearsalLine> of(RehearsalReport report, FailureVerdict verdict) {
    var lines = new ArrayList<RehearsalLine>();
    if (!verdict.quorumHolds()) {
      var left = new Quorum(report.managers(), verdict.managersLeft());
      lines.add(
          new RehearsalLine(
              Effect.NO_QUORUM,
              "%d of %d managers left, %d needed"
                  .formatted(left.reachable(), left.voters(), left.needed()),
              left.isHeld() ? "a broken link separates them" : ""));
    }
    verdict.services().forEach(service -> lines.add(of(service)));
    verdict.clusters().forEach(cluster -> lines.add(ofCluster(cluster)));
    verdict.volumes().forEach(volume -> lines.add(of(volume)));
    verdict.images().forEach(image -> lines.add(of(image)));
    for (var data : verdict.perNodeVolumes()) {
      lines.add(lost("per-node volume " + data.source(), "used by " + data.service()));
    }
    for (var data : verdict.bindMounts()) {
      lines.add(lost("bind mount " + data.source(), "used by " + data.service()));
    }
    return lines.stream().distinct().sorted(Comparator.comparing(RehearsalLine::effect)).toList();
  }

  private static RehearsalLine of(ShortService service) {
    var reason =
        service.atBest() > service.running()
            ? "%s; up to %d may run, by which host is noticed first"
                .formatted(service.reason(), service.atBest())
            : service.reason();
    return service.running() == 0
        ? new RehearsalLine(Effect.DOWN, service.name(), reason)
        : new RehearsalLine(Effect.SHORT, replicas(service), reason);
  }

  private static RehearsalLine ofCluster(ShortService cluster) {
    boolean hasMajority = ClusterInfo.isMajority(cluster.running(), cluster.wanted());
    return new RehearsalLine(
        hasMajority ? Effect.SHORT : Effect.DOWN, "cluster " + replicas(cluster), cluster.reason());
  }

  private static RehearsalLine of(LostVolume volume) {
    var subject = "volume " + volume.name();
    var copies = new ArrayList<String>();
    volume.standby().ifPresent(copy -> copies.add(described("standby copy", copy)));
    volume.backup().ifPresent(copy -> copies.add(described("backup", copy)));
    return copies.isEmpty()
        ? lost(subject, "no standby copy or backup")
        : new RehearsalLine(Effect.FALLBACK, subject, String.join("; ", copies));
  }

  private static String described(String kind, SurvivingCopy copy) {
    return "%s%s, %s old"
        .formatted(
            kind,
            copy.node().isEmpty() ? "" : " on " + copy.node(),
            QuorumText.age(Duration.ofSeconds(copy.ageSeconds())));
  }

  private static RehearsalLine of(LostImage image) {
    return lost(
        "image %s (%s)".formatted(image.name(), image.platform()), "no other node has a copy");
  }

  private static RehearsalLine lost(String subject, String reason) {
    return new RehearsalLine(Effect.LOST, subject, reason);
  }

  /// `web 2/3`
  public static String replicas(ShortService service) {
    return service.name() + " " + service.running() + "/" + service.wanted();
  }

  /// The line for a verdict without consequences.
  public static RehearsalLine harmless(boolean isDrain) {
    return new RehearsalLine(
        Effect.OK,
        isDrain ? "no service stays down or short" : "all tasks come back, no data is lost",
        "");
  }

  /// Joins the subjects of lines that have the same effect and reason.
  public static List<RehearsalLine> merged(List<RehearsalLine> lines) {
    var groups = new LinkedHashMap<RehearsalLine, List<RehearsalLine>>();
    for (var line : lines) {
      var key = line.reason.isEmpty() ? line : new RehearsalLine(line.effect, "", line.reason);
      groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(line);
    }
    return groups.values().stream()
        .map(same ->
            new RehearsalLine(
                same.getFirst().effect,
                same.stream().map(RehearsalLine::subject).distinct().collect(joining(", ")),
                same.getFirst().reason))
        .toList();
  }

  /// Without the effect's word.
  public String text() {
    return reason.isEmpty() ? subject : subject + ": " + reason;
  }
}
