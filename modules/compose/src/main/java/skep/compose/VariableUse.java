package skep.compose;

import java.util.regex.Pattern;

/// A field of a project that a variable can shape.
///
/// @param service the name in the swarm of a service that the field matters to
/// @param field such as `services.web.volumes.0` or `secrets.key.environment`
public record VariableUse(String variable, String service, String field, VariableEffect effect) {
  /// Any other key counts as [VariableEffect#LAYOUT], so a new key is never applied unchecked.
  private static final Pattern RUNTIME =
      Pattern.compile(
          "(?!deploy\\.(?:mode|resources\\.reservations\\.devices))"
              + "(?:environment|image|command|entrypoint|labels|deploy|scale|ports|expose"
              + "|healthcheck|hostname|domainname|user|working_dir|logging|restart|stop_\\w+|mem\\w+"
              + "|cpu\\w+|pids_limit|shm_size|ulimits|extra_hosts|dns\\w*|init|tty|stdin_open"
              + "|pull_policy)(?:\\..*)?",
          Pattern.DOTALL);

  /// What a new value of the variable takes.
  public enum VariableEffect {
    /// Only an update of the service.
    RUNTIME,
    /// A new image.
    BUILD,
    /// A whole deployment: the field is a path on the deploying machine, a mount, a network, a
    /// privilege, or decides which services exist.
    LAYOUT;

    /// @param key a path within a service
    static VariableEffect of(String key) {
      if (key.equals("build") || key.startsWith("build.")) {
        return BUILD;
      }
      return VariableUse.RUNTIME.matcher(key).matches() ? RUNTIME : LAYOUT;
    }
  }
}
