package skep.health;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy.Rank;
import skep.model.Node;
import skep.protocol.model.VolumeInfo;

/// The remedies of one [Problem], in the order in which to try them: those that lose the least data
/// come first. `status`, `why`, `doctor`, the dashboard and the notices only render this list.
public record Advice(List<Remedy> remedies) {
  public Advice {
    remedies = List.copyOf(remedies);
  }

  public static Advice of(Remedy... remedies) {
    return new Advice(List.of(remedies));
  }

  /// Returns the advice for a problem of a volume.
  ///
  /// @param volumes all volumes of the swarm; a restore includes those that were lost together
  /// @param nodes empty if they are unknown; the user then has to name the node of a restore
  public static Advice ofVolume(
      ProblemKind kind,
      VolumeInfo volume,
      List<VolumeInfo> volumes,
      List<ServiceHealth> services,
      Collection<Node> nodes,
      Instant now) {
    return new Advice(new VolumeRemedies(volume, volumes, services, nodes, now).of(kind));
  }

  /// Returns the advice for all problems of a volume together.
  public static Advice ofVolume(
      VolumeInfo volume,
      List<VolumeInfo> volumes,
      List<ServiceHealth> services,
      Collection<Node> nodes,
      Instant now) {
    return new Advice(new VolumeRemedies(volume, volumes, services, nodes, now).all());
  }

  /// Returns the remedy whose command is the one to type next.
  public Optional<Remedy> next() {
    return remedies.stream()
        .filter(remedy -> remedy.rank() == Rank.NEXT)
        .findFirst()
        .or(() -> remedies.stream().findFirst());
  }

  /// Returns the command of the [#next] remedy; empty without one.
  public String command() {
    return next().map(Remedy::command).orElse("");
  }

  /// Returns the sentences that precede the [#command]: what to try first, what the command does
  /// and loses, and what to do if it fails. The result is empty if the command needs no
  /// explanation.
  public String summary() {
    return summary(false);
  }

  /// Returns the [#summary] with the command inserted, for a message of one paragraph.
  public String text() {
    return summary().isEmpty() ? command() : summary(true);
  }

  /// Whether a remedy's command is a `skep` command line, and not an instruction in prose.
  public static boolean isTypable(String command) {
    return command.matches("skep [^;,`]*");
  }

  /// Returns the bare [#command], or the whole [#text] if the user has to weigh other remedies.
  public String fix() {
    return remedies.stream().anyMatch(it -> it.rank() == Rank.MENTIONED) ? text() : command();
  }

  /// Returns the whole list, numbered. Each remedy has its command on a line of its own.
  public List<String> lines() {
    var lines = new ArrayList<String>();
    int number = 0;
    for (var remedy : remedies.stream().filter(it -> !it.action().isEmpty()).toList()) {
      lines.add(
          "%d. %s %s"
              .formatted(++number, remedy.sentences(remedy.action()), remedy.note())
              .strip());
      if (!remedy.command().isEmpty()) {
        lines.add("   " + remedy.command());
      }
    }
    return lines;
  }

  /// Several volumes may have the same kind of remedy, so the summary mentions only the first
  /// remedy of each kind.
  private String summary(boolean hasCommand) {
    var next = next().filter(remedy -> !remedy.action().isEmpty());
    var sentences = new ArrayList<String>();
    var kinds = new ArrayList<Optional<StepKind>>();
    for (var remedy : remedies) {
      var kind = remedy.step().map(ProblemStep::kind);
      if (next.equals(Optional.of(remedy))) {
        var action = (sentences.isEmpty() ? "" : "otherwise ") + remedy.action();
        sentences.add(remedy.sentences(action + (hasCommand ? ": `" + command() + "`" : "")));
        next = Optional.empty();
      } else if (remedy.rank() == Rank.MENTIONED && !kinds.contains(kind)) {
        kinds.add(kind);
        sentences.add(remedy.text());
      }
    }
    return String.join(" ", sentences);
  }
}
