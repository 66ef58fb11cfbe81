package skep.project.up;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import skep.common.Api;
import skep.common.HostLogin;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.UserInterface;
import skep.project.stack.SwarmSnapshot;

/// The context of a run that may plan more than once. All steps of an attempt read one snapshot of
/// the swarm, and what an earlier attempt has reported is not repeated.
final class AttemptContext implements ProjectContext {
  private final ProjectContext caller;
  private final SwarmSnapshot snapshot;
  private final Set<String> reported = new HashSet<>();
  private Set<String> earlier = Set.of();

  AttemptContext(ProjectContext caller) {
    this.caller = caller;
    this.snapshot = new SwarmSnapshot(caller);
  }

  SwarmSnapshot snapshot() {
    return snapshot;
  }

  synchronized void nextAttempt() {
    earlier = Set.copyOf(reported);
  }

  private synchronized boolean isNew(String text) {
    reported.add(text);
    return !earlier.contains(text);
  }

  @Override
  public void line(String text) {
    if (isNew(text)) {
      caller.line(text);
    }
  }

  @Override
  public void warn(String text) {
    if (isNew(text)) {
      caller.warn(text);
    }
  }

  @Override
  public HostLogin login(String nodeId) {
    return caller.login(nodeId);
  }

  @Override
  public Api api() {
    return snapshot;
  }

  @Override
  public Pacer pacer() {
    return snapshot;
  }

  @Override
  public Map<String, String> environment() {
    return caller.environment();
  }

  @Override
  public UserInterface ui() {
    return caller.ui();
  }
}
