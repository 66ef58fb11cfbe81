package skep.health;

import java.util.List;
import java.util.Locale;
import skep.health.ProblemStep.StepKind;

/// One cause of trouble in a swarm, as every interface shows it.
///
/// @param id of the affected object, unique within the kind; of a route, a port and a volume its
///   name
/// @param tone [Tone#BAD] if something does not work, [Tone#WARNING] if it only needs attention
/// @param cause in a few words, for a line that begins with the name
/// @param text a full sentence that includes the name
/// @param fix the [Advice#fix] of its advice
/// @param services names of the services that it affects
/// @param steps the steps of its remedies, in the same order
/// @param effects problems that follow from this one, and so are not listed themselves
public record Problem(
    Subject subject,
    String id,
    String name,
    Tone tone,
    String cause,
    String text,
    String fix,
    List<String> services,
    ProblemKind kind,
    List<ProblemStep> steps,
    List<Problem> effects,
    Advice advice) {

  /// The action for an unreachable manager. A daemon reports only a command as the fix, and that
  /// command needs the manager's host to be running.
  private static final String START_MANAGER =
      "start its host if that is off, or else ask its daemon";

  /// What has the problem.
  public enum Subject {
    SERVICE,
    NODE,
    MANAGER,
    /// A disk of a node; the id is the node's.
    DISK,
    /// The HTTP proxy of a node; the id is the node's.
    PROXY,
    PORT,
    ROUTE,
    CERTIFICATE,
    /// The overlay networks of a node; the id is the node's.
    NETWORK,
    VOLUME,
    /// The backups of a volume; the id is its name, alone or with `/verify` or `/retention`.
    BACKUP,
    /// Data outside of volumes that a task has left behind; the id is the service's.
    DATA,
    /// A pushed image; the id is its pinned reference.
    IMAGE,
    /// A part of skep itself, such as the webhook; the id is the name.
    SWARM,
    /// The limited resources of a node's host; the id is the node's.
    RESOURCE;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public Problem {
    services = List.copyOf(services);
    steps = List.copyOf(steps);
    effects = List.copyOf(effects);
  }

  /// Creates a problem whose fix and steps follow from its advice.
  public Problem(
      ProblemKind kind,
      String id,
      String name,
      Tone tone,
      String cause,
      String text,
      List<String> services,
      Advice advice,
      List<Problem> effects) {
    this(
        kind.subject(),
        id,
        name,
        tone,
        cause,
        text,
        advice.fix(),
        services,
        kind,
        advice.remedies().stream().flatMap(it -> it.step().stream()).distinct().toList(),
        effects,
        advice);
  }

  /// Creates a problem without effects.
  public Problem(
      ProblemKind kind,
      String id,
      String name,
      Tone tone,
      String cause,
      String text,
      List<String> services,
      Advice advice) {
    this(kind, id, name, tone, cause, text, services, advice, List.of());
  }

  /// Creates a problem with the subject of its kind, whose only remedy is `fix`.
  public Problem(
      ProblemKind kind,
      String id,
      String name,
      Tone tone,
      String cause,
      String text,
      String fix,
      List<String> services,
      List<ProblemStep> steps) {
    this(
        kind.subject(),
        id,
        name,
        tone,
        cause,
        text,
        fix,
        services,
        kind,
        steps,
        List.of(),
        byHand(kind, fix));
  }

  private static Advice byHand(ProblemKind kind, String fix) {
    return Advice.of(
        Remedy.byHand(kind == ProblemKind.MANAGER_UNREACHABLE ? START_MANAGER : "", fix));
  }

  /// The fix for a problem that the last update of `service` has caused.
  public static String rollbackOf(String service) {
    return "skep service rollback " + service;
  }

  /// The fix for a host that runs, but that its swarm has left behind.
  public static String repairOfHosts() {
    return "skep bootstrap apply";
  }

  public boolean isFixedByRollback() {
    return steps.stream().anyMatch(step -> step.kind() == StepKind.ROLL_BACK);
  }

  public boolean isError() {
    return tone == Tone.BAD;
  }

  /// The tone of the worst problem; [Tone#GOOD] only if there is none.
  public static Tone worst(List<Problem> problems) {
    if (problems.isEmpty()) {
      return Tone.GOOD;
    }
    return problems.stream().anyMatch(Problem::isError) ? Tone.BAD : Tone.WARNING;
  }

  /// `1 problem`, `3 problems`
  public static String count(List<Problem> problems) {
    return problems.size() + (problems.size() == 1 ? " problem" : " problems");
  }
}
