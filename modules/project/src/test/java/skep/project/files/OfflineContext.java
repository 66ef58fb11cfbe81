package skep.project.files;

import java.util.Map;
import skep.common.Api;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.UserInterface;

/// For code that is to need neither a daemon nor a user.
final class OfflineContext implements ProjectContext {
  @Override
  public Api api() {
    throw new AssertionError("asked the daemon");
  }

  @Override
  public Pacer pacer() {
    throw new AssertionError("asked for the time");
  }

  @Override
  public Map<String, String> environment() {
    return Map.of();
  }

  @Override
  public UserInterface ui() {
    throw new AssertionError("turned to the user");
  }
}
