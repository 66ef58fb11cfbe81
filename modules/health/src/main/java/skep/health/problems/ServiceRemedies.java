package skep.health.problems;

import static skep.base.text.ShellWords.quoted;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.health.Advice;
import skep.health.NodeHealth;
import skep.health.OomText;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy;
import skep.health.Remedy.Consent;
import skep.health.Remedy.Rank;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Chooses the remedies for a service that fails, waits or is paused. Only [ReleaseBlame] advises a
/// rollback.
record ServiceRemedies(ServiceHealth health, List<Node> nodes) {
  private static final String NODE_LABEL = "node.labels.";

  /// @param ofVolumes returns the remedies for the volumes of a service that waits for its data
  Advice advice(Supplier<List<Remedy>> ofVolumes) {
    var all = new ArrayList<Remedy>();
    var failed = health.trouble().map(TaskHealth::task);
    if (health.service().rollout().isHeld()) {
      all.add(explanation("repair the service that it waits for, then run `skep up`"));
    } else if (health.isHeld()) {
      all.addAll(ofVolumes.get());
      if (all.stream().noneMatch(remedy -> remedy.rank() == Rank.NEXT)) {
        all.addFirst(explanation("see the copies of its data, and how to continue"));
      }
    } else if (failed.filter(OomText::isFatal).isPresent()) {
      all.add(moreMemory(failed.get()));
    } else if (health.state() == ServiceState.PENDING) {
      all.add(explanation("provide what it waits for, or let it ask for less"));
      all.addAll(activations());
      all.addAll(forUnmetConstraints());
    } else {
      all.add(search());
      if (failed.filter(task -> task.state() == TaskState.REJECTED).isPresent()) {
        all.add(
            update(
                    StepKind.CHANGE_IMAGE,
                    "change its image",
                    "%s --image IMAGE",
                    Consent.PLACEHOLDER)
                .withNote("That helps if this name is wrong: " + health.image()));
      }
      if (health.state() == ServiceState.PAUSED || hasGivenUp(health)) {
        all.add(restart());
      }
    }
    return new Advice(all);
  }

  /// Returns a remedy that leaves the choice to the user, with `skep service why` as its command.
  private Remedy explanation(String action) {
    var name = health.name();
    return Remedy.of(StepKind.EXPLAIN.of(name), action, "skep service why " + name, Consent.BY_HAND)
        .withRank(Rank.NEXT);
  }

  static Remedy moreMemory(Task killed) {
    var name = killed.serviceName();
    if (killed.spec().resources().limits().memoryBytes() == 0) {
      return Remedy.byHand(
          "give the node more memory, or its services limits", OomText.fix(killed));
    }
    return Remedy.of(
            StepKind.RAISE_MEMORY.of(name),
            "double the memory limit of " + name,
            OomText.fix(killed),
            Consent.CONFIRM)
        .withNote(
            "Its tasks are replaced. If the Compose file sets the limit, raise it there too. If it leaks memory, a higher limit only delays the next kill.");
  }

  /// Returns the remedy that finds the cause: the log of a failing service, or else `service why`.
  /// The log says nothing of a port that could not be bound, or of a task that skep has stopped.
  private Remedy search() {
    if (health.state() != ServiceState.FAILING
        || lacksPort(health)
        || health.trouble().filter(TaskHealth::isAbandoned).isPresent()) {
      return explanation("");
    }
    return Remedy.byHand(
        health.trouble().filter(TaskHealth::isInterrupted).isPresent()
            ? "after a restart of its host or of Docker, it only has to start again"
            : "read its log, fix the error, and deploy again",
        "skep service logs " + health.name());
  }

  private Remedy restart() {
    var remedy =
        health.service().spec().mode().isJob()
            ? Remedy.of(
                StepKind.START_AGAIN.of(health.name()),
                "run the job again",
                "skep job run --detach " + quoted(health.name()),
                Consent.CONFIRM)
            : update(StepKind.START_AGAIN, "start it again", "--force %s", Consent.CONFIRM);
    return remedy.withNote("skep does not try again by itself. This helps once the cause is gone.");
  }

  private List<Remedy> activations() {
    return readyNodes()
        .filter(node -> node.spec().availability() != Availability.ACTIVE)
        .filter(node -> Constraint.allMet(constraints(), node))
        .map(node ->
            Remedy.of(
                    StepKind.ACTIVATE_NODE.of(health.name()),
                    "activate " + node.name(),
                    "skep node activate " + NodeHealth.word(node, nodes),
                    Consent.CONFIRM)
                .withNote("It takes tasks again, of other services too."))
        .toList();
  }

  /// Returns the remedies for each constraint that no ready node meets.
  List<Remedy> forUnmetConstraints() {
    var all = new ArrayList<Remedy>();
    for (var text : constraints()) {
      if (readyNodes().noneMatch(node -> Constraint.allMet(List.of(text), node))) {
        Constraint.parse(text)
            .filter(wanted -> wanted.isEqual() && wanted.key().startsWith(NODE_LABEL))
            .map(wanted -> wanted.key().substring(NODE_LABEL.length()) + "=" + wanted.value())
            .ifPresent(label -> all.add(labelling(label)));
        var action = "drop the constraint %s of %s".formatted(text, health.name());
        var words = "--constraint-rm " + quoted(text).replace("%", "%%") + " %s";
        all.add(
            update(StepKind.MEET_CONSTRAINTS, action, words, Consent.CONFIRM)
                .withNote("No ready node meets it. Remove it from the Compose file too."));
      }
    }
    return all;
  }

  private Remedy labelling(String label) {
    var command = "skep node update --label-add %s NODE".formatted(quoted(label));
    return Remedy.of(
            StepKind.ACTIVATE_NODE.of(health.name()),
            "give a node the label " + label,
            command,
            Consent.PLACEHOLDER)
        .withNote("Then %s can run there.".formatted(health.name()));
  }

  /// @param words the arguments after `service update`, with `%s` for the service's name
  private Remedy update(StepKind kind, String action, String words, Consent consent) {
    var command = "skep service update --detach " + words.formatted(quoted(health.name()));
    return Remedy.of(kind.of(health.name()), action, command, consent);
  }

  private Stream<Node> readyNodes() {
    return nodes.stream().filter(node -> node.status().state() == NodeState.READY);
  }

  private List<String> constraints() {
    return health.service().spec().taskTemplate().placement().constraints();
  }

  static boolean lacksPort(ServiceHealth health) {
    return health.trouble().filter(row -> StatusTexts.isBindFailure(row.error())).isPresent();
  }

  /// The pause lasts even if a later task has got the port.
  static boolean isPausedByPort(ServiceHealth health) {
    var rollout = health.service().rollout();
    return rollout.isPaused()
        && (rollout.namesBindFailure()
            || health.tasks().stream()
                .filter(row -> rollout.outcomeDueTo(row.task().id()).isPresent())
                .anyMatch(row -> StatusTexts.isBindFailure(row.error())));
  }

  private static boolean hasGivenUp(ServiceHealth health) {
    if (health.service().spec().mode().isJob()) {
      return health.hasGivenUp();
    }
    return health.trouble().stream()
        .anyMatch(failed ->
            health.tasks().stream()
                .noneMatch(row -> row.task().isLive() && row.isInSlotOf(failed.task())));
  }
}
