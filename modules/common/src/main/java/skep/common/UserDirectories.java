package skep.common;

import java.nio.file.Path;
import java.util.Map;

/// Directories for an operator's files, by the XDG rules.
///
/// @param home of the operator
/// @param config inventories and contexts
/// @param state journals of runs
/// @param cache what can be made again
/// @param runtime sockets
public record UserDirectories(Path home, Path config, Path state, Path cache, Path runtime) {
  public static UserDirectories of(Map<String, String> environment) {
    var home = Path.of(environment.getOrDefault("HOME", "/"));
    return new UserDirectories(
        home,
        place(environment, "XDG_CONFIG_HOME", home.resolve(".config")),
        place(environment, "XDG_STATE_HOME", home.resolve(".local/state")),
        place(environment, "XDG_CACHE_HOME", home.resolve(".cache")),
        place(environment, "XDG_RUNTIME_DIR", home.resolve(".cache")));
  }

  private static Path place(Map<String, String> environment, String variable, Path usual) {
    var named = environment.getOrDefault(variable, "");
    return (named.isEmpty() ? usual : Path.of(named)).resolve("skep");
  }
}
