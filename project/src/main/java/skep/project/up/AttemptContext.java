package skep.project.up;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import skep.project.kit.Api;
import skep.project.kit.Pacer;
import skep.project.kit.ProjectContext;
import skep.project.kit.UserInterface;

/// The context of a run that may plan more than once. It does not repeat what an earlier attempt
/// has reported.
final class AttemptContext implements ProjectContext {
  private final ProjectContext caller;
  private final Set<String> reported = new HashSet<>();
  private Set<String> earlier = Set.of();

  AttemptContext(ProjectContext caller) {
    this.caller = caller;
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
  public Api api() {
    return caller.api();
  }

  @Override
  public Pacer pacer() {
    return caller.pacer();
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
