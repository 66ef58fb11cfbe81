package skep.shell.service;

import java.util.function.Predicate;
import java.util.stream.Stream;

/// The step that each verb takes for a service in each state. [RunSteps] performs it.
///
/// A service can be in several states at once, for example because its replicas differ. The first
/// of them that has a step in the verb's column decides.
public final class RunTable {
  private RunTable() {}

  /// @param holds is asked only about states that matter to the verb, because an answer may take a
  ///   request
  public static RunStep step(RunVerb verb, Predicate<RunCase> holds) {
    return Stream.of(RunCase.values())
        .filter(row -> !row.cell(verb).equals("-") && holds.test(row))
        .map(row -> RunStep.valueOf(row.cell(verb)))
        .findFirst()
        .orElseThrow();
  }

  /// The columns: what a command wants of a service.
  public enum RunVerb {
    SKEP_START,
    SKEP_STOP,
    SKEP_RESTART,
    COMPOSE_START,
    /// The start with which `compose up --no-recreate` begins.
    COMPOSE_UP,
    /// The first pass of `compose stop`, which keeps containers.
    COMPOSE_STOP,
    /// Its second pass, for the services that no order has stopped.
    COMPOSE_STOP_REST,
    COMPOSE_RESTART,
    /// `compose restart` if one of its services is KEPT or ONLY_CREATED.
    COMPOSE_RESTART_IN_PLACE
  }

  /// The rows: the run states of a service and of its live tasks, taken together. Each has a step
  /// or a dash for each [RunVerb].
  public enum RunCase {
    //            skep                    compose
    //            start    stop   restart start   up      stop    rest    restart in place

    /// Somebody has removed all of its containers, and nobody has asked for their start.
    REMOVED("     -        -      -       WARN    -       -       -       -       WARN"),
    /// All of its kept containers are stopped, and nobody has asked for their start.
    ALL_STOPPED(" -        -      -       -       -       NOTHING -       -       -"),
    /// Its containers outlive a stop, and an order would reach all of them.
    KEPT("        -        -      -       -       -       STOP    -       -       RESTART"),
    /// A `stop` has scaled it to zero.
    SCALED_DOWN(" SCALE    -      REFUSE  SCALE   SCALE   -       NOTHING SCALE   SCALE"),
    /// It has no replicas, for whatever reason.
    NO_REPLICAS(" SCALE    -      REFUSE  NOTHING NOTHING -       NOTHING NOTHING NOTHING"),
    /// It runs in place, and has containers of `compose create` of which none runs.
    ONLY_CREATED("-        -      -       -       -       -       NOTHING -       RELEASE"),
    CREATED("     WAKE     -      -       RELEASE RELEASE -       -       -       -"),
    /// One of its kept containers was stopped, has exited or was removed.
    SOME_STOPPED("START    -      -       START   START   -       -       -       -"),
    /// It runs in place, and its tasks have ended for good. Their containers stay.
    EXITED("      -        -      -       -       -       -       NOTHING -       -"),
    /// It has no live task.
    ENDED("       -        -      -       RENEW   RENEW   -       -       -       -"),
    GLOBAL("      -        REFUSE -       -       -       -       REFUSE  -       -"),
    ANY("         NOTHING  ZERO   REPLACE NOTHING NOTHING NOTHING ZERO    REPLACE RENEW");

    private final String row;

    RunCase(String row) {
      this.row = row;
    }

    @SuppressWarnings("EnumOrdinal") // The order of the verbs is that of the columns.
    private String cell(RunVerb verb) {
      return row.strip().split(" +", -1)[verb.ordinal()];
    }
  }

  /// What a command does to a service. It words a warning or a refusal itself.
  public enum RunStep {
    NOTHING,
    /// Leaves the service out, with a warning.
    WARN,
    REFUSE,
    /// Scales to zero, and records the number of replicas. The containers are removed.
    ZERO,
    /// Brings the replicas back.
    SCALE,
    /// Lets created containers start.
    RELEASE,
    /// RELEASE, and then START if a container is stopped.
    WAKE,
    /// This and the next two are orders for the containers, which stay.
    START,
    STOP,
    RESTART,
    /// Replaces the tasks.
    REPLACE,
    /// REPLACE, unless somebody has given the service new tasks since it was read.
    RENEW
  }
}
