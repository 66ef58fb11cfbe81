package skep.health;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy.Consent;
import skep.model.Node;
import skep.model.ResourceUse;
import skep.model.ResourceUse.ResourceKind;

/// Words what a node's host is short of, and what helps.
final class ResourceProblems {
  private static final String FIND_THREADS =
      "`ps -eo nlwp,pid,comm | sort -n | tail` shows who has them; stop that, or raise ";
  private static final String EDIT_UNIT = " with `sudo systemctl edit skep`, and restart skep";

  private ResourceProblems() {}

  /// @param cause follows the node's name
  /// @param fix to be done on the host
  private record Wording(String cause, String fix) {}

  /// A lack of inodes is named before a lack of space, because it is the harder one to find.
  static Optional<Problem> disk(Node node) {

    return node.description().shortages().stream()
        .filter(use -> use.kind() == ResourceKind.INODES)
        .findFirst()
        .map(use -> problem(ProblemKind.DISK_FULL, node, List.of(wording(use))))
        .or(() ->
            node.description()
                .fullDisk()
                .map(NodeHealth::diskProblem)
                .map(cause ->
                    new Problem(
                        ProblemKind.DISK_FULL,
                        node.id(),
                        node.name(),
                        Tone.BAD,
                        cause + ": see `skep node df`",
                        node.name() + " " + cause,
                        List.of(),
                        withPruning(node, NodeHealth.FREE_DISK))));
  }

  /// One problem for all other shortages of the node.
  static Optional<Problem> others(Node node) {
    var all =
        node.description().shortages().stream()
            .filter(use -> use.kind() != ResourceKind.INODES)
            .map(ResourceProblems::wording)
            .toList();
    return all.isEmpty()
        ? Optional.empty()
        : Optional.of(problem(ProblemKind.RESOURCE_SHORT, node, all));
  }

  private static Advice withPruning(Node node, String fix) {
    var step = StepKind.PRUNE.of(node.id());
    return Advice.of(
        Remedy.byHand("", fix),
        Remedy.of(step, "remove unused images from all nodes", "skep image prune", Consent.CONFIRM)
            .withNote(
                "Only those that skep pushed or pulled, and that no service or revision needs."),
        Remedy.of(step, "delete the redundant copies of volumes", "skep volume prune", Consent.ASKS)
            .withLoss("The copies are deleted for good. The command lists them first."));
  }

  private static Problem problem(ProblemKind kind, Node node, List<Wording> all) {
    var name = node.name();
    var cause = all.stream().map(Wording::cause).collect(joining(" and "));
    var fix = "on %s: %s".formatted(name, all.stream().map(Wording::fix).collect(joining("; ")));
    var advice =
        kind == ProblemKind.DISK_FULL ? withPruning(node, fix) : Advice.of(Remedy.byHand("", fix));
    return new Problem(
        kind, node.id(), name, Tone.BAD, cause, name + " " + cause, List.of(), advice);
  }

  private static Wording wording(ResourceUse use) {
    return switch (use.kind()) {
      case INODES ->
          shortOf(use, "inodes at " + use.directory(), NodeHealth.freeInodes(use.directory()));
      case READ_ONLY_DISK ->
          new Wording(
              "has a read-only disk at " + use.directory(),
              "`sudo dmesg` shows why; repair the file system, and reboot");
      case PROCESS_IDS -> shortOf(use, "process ids", FIND_THREADS + "the sysctl kernel.pid_max");
      case THREADS -> shortOf(use, "threads", FIND_THREADS + "the sysctl kernel.threads-max");
      case DAEMON_THREADS ->
          shortOf(use, "threads for skep's daemon", "raise TasksMax" + EDIT_UNIT);
      case OPEN_FILES -> shortOf(use, "open files", "raise the sysctl fs.file-max");
      case DAEMON_FILES ->
          shortOf(use, "open files for skep's daemon", "raise LimitNOFILE" + EDIT_UNIT);
      case PROXY_FILES ->
          shortOf(use, "open files for skep's proxy", "raise LimitNOFILE" + EDIT_UNIT);
      case CONNTRACK ->
          shortOf(use, "conntrack entries", "raise the sysctl net.netfilter.nf_conntrack_max");
      case UNKNOWN -> shortOf(use, use.word(), "run skep doctor");
    };
  }

  private static Wording shortOf(ResourceUse use, String what, String fix) {
    return new Wording(
        "is short of %s (%d of %d were in use)".formatted(what, use.used(), use.limit()), fix);
  }
}
