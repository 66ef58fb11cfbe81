package skep.core.canary;

import java.util.List;
import java.util.Optional;
import skep.model.Canary;
import skep.model.Comparison;
import skep.model.RolloutState;
import skep.model.ServiceSpec;
import skep.model.Trial;

/// The rollout of a service with its canary and trial, which only managers have. [Trials#of] makes
/// it, and [RolloutState] explains the methods.
public final class ManagedRollout {
  private final RolloutState state;

  ManagedRollout(RolloutState state) {
    this.state = state;
  }

  /// Unlike [skep.model.Service#rollout], it can be [RolloutState.InCanary].
  public RolloutState state() {
    return state;
  }

  public Optional<Canary> canary() {
    return state.canary();
  }

  public Optional<Trial> trial() {
    return state.trial();
  }

  public Optional<Comparison> comparison() {
    return state.comparison();
  }

  public Optional<ServiceSpec> serving() {
    return state.serving();
  }

  public Optional<ServiceSpec> servingAfterFailure() {
    return state.servingAfterFailure();
  }

  public List<ServiceSpec> specsInUse() {
    return state.specsInUse();
  }
}
