package skep.shell.command;

import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.Retries;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.StackState;
import skep.text.Value;

/// Fills in the [CommandResult] of `up` and `rollback`.
public record ReleaseReport(CommandContext context) {

  /// The verdicts for which the swarm has no [DeploymentVerdict].
  enum CommandVerdict {
    NOT_DEPLOYED,
    DRY_RUN,
    /// The request was sent, and no response has come.
    UNKNOWN,
    UNCHANGED;

    Value value() {
      return Value.of(name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
  }

  /// The names of the services that are created, updated or removed.
  public static Stream<String> services(StackChanges changes) {
    return changes.changes().stream()
        .filter(it -> it.kind().equals("service") && !it.action().equals(StackChange.KEEP))
        .map(StackChange::name);
  }

  public static boolean hasChanges(StackChanges changes) {
    return changes.changes().stream().anyMatch(it -> !it.action().equals(StackChange.KEEP));
  }

  public void dryRun(Stream<String> services) {
    verdict(CommandVerdict.DRY_RUN.value());
    changed(services);
  }

  /// Records the verdict of a deployment that has no rollout to wait for.
  public void settled(StackChanges changes) {
    verdict(
        hasChanges(changes)
            ? Value.of(DeploymentVerdict.SUCCEEDED.wire())
            : CommandVerdict.UNCHANGED.value());
  }

  public void judged(DeploymentVerdict verdict, Optional<Deployment> deployment) {
    verdict(Value.of(verdict.wire()));
    deployment.ifPresent(it -> release(it.revision()));
  }

  public void release(long number) {
    context.result().put("Release", Value.of(number));
  }

  StackChanges send(Supplier<StackChanges> write) {
    // After the write, the current release may already be somebody else's.
    var current = state().map(StackState::revision).filter(number -> number > 0);
    var changes = sendInDoubt(write);
    changed(services(changes));
    if (changes.isSettled()) {
      settled(changes);
      current.filter(_ -> services(changes).findAny().isEmpty()).ifPresent(this::release);
    } else {
      judged(DeploymentVerdict.RUNNING, Optional.empty());
      state().stream()
          .flatMap(state -> state.deployments().stream())
          .filter(it -> changes.deployment().equals(Optional.of(it.id())))
          .forEach(it -> judged(it.verdict(), Optional.of(it)));
    }
    return changes;
  }

  private StackChanges sendInDoubt(Supplier<StackChanges> write) {
    var before = context.result().get("Verdict");
    if (before.equals(CommandVerdict.DRY_RUN.value())) {
      return write.get();
    }
    verdict(CommandVerdict.UNKNOWN.value());
    try {
      return write.get();
    } catch (RuntimeException e) {
      if (isRefusal(e)) {
        verdict(before);
      }
      throw e;
    }
  }

  private static boolean isRefusal(RuntimeException failure) {
    return switch (failure) {
      case ApiException e -> Exit.of(e) != Exit.TIMED_OUT;
      case UnreachableException e -> !e.isOutcomeUnknown();
      case UserError e -> e.exit() != Exit.TIMED_OUT && e.exit() != Exit.INTERRUPTED;
      default -> failure instanceof OutdatedPlan;
    };
  }

  /// Empty if it cannot be read, because a missing number must not fail a deployment.
  private Optional<StackState> state() {
    var state = StacksApi.state(context.result().get("Project").text());
    try {
      return Optional.of(Retries.off(() -> context.get(state)));
    } catch (ApiException | UnreachableException _) {
      return Optional.empty();
    }
  }

  private void changed(Stream<String> services) {
    context.result().put("Changed", Value.ofTexts(services.distinct().sorted().toList()));
  }

  private void verdict(Value word) {
    context.result().put("Verdict", word);
  }
}
