package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestWatcher;

/// Provides the swarm of a {@link SharedSwarm} class. It forms a new one after a failed test, and
/// whenever the old one cannot be brought back to its first state, so that no failure spreads.
final class SharedSwarmExtension implements BeforeAllCallback, ParameterResolver, TestWatcher {
  private static final Duration CLEANING_LIMIT = Duration.ofMinutes(2);

  private static final String REMOVE_SERVICES = "skep service ls -q | xargs -r skep service rm";

  /// Also those that a test has started by hand, which keep networks and volumes in use.
  private static final String REMOVE_CONTAINERS =
      "until [ -z \"$(docker ps -aq)\" ]; do docker ps -aq | xargs -r docker rm -f || sleep 0.2; done";

  /// `$1` is the first state, which has the predefined networks.
  private static final String REMOVE_THE_REST =
      """
      for kind in secret config middleware; do skep $kind ls -q | xargs -r skep $kind rm; done
      skep network ls -q | { grep -vxF "$1" || true; } | xargs -r skep network rm
      skep volume ls -q | xargs -r skep volume rm --yes
      """;

  private static final String DESCRIBE =
      """
      skep swarm status --format '{{.State}}'
      skep info --format '{{json .Swarm.Cluster.Spec}}'
      skep node inspect --format \
        '{{.ID}} {{json .Spec}} {{.Status.State}} {{with .ManagerStatus}}{{.Leader}}{{end}}' \
        $(skep node ls -q)
      for kind in service secret config middleware network volume; do skep $kind ls -q; done
      """;

  /// @param state its health, settings, nodes and objects when it was new
  private record Formed(Skep skep, List<String> roles, String state) {}

  private static Optional<Formed> shared = Optional.empty();
  private static boolean hasFailed;

  @Override
  public void beforeAll(ExtensionContext context) {
    var roles = List.of(context.getRequiredTestClass().getAnnotation(SharedSwarm.class).value());
    var earlier = shared;
    shared = Optional.empty();
    boolean isReused =
        !hasFailed
            && earlier.isPresent()
            && earlier.get().roles().equals(roles)
            && restore(earlier.get());
    shared = isReused ? earlier : Optional.of(form(roles));
    hasFailed = false;
  }

  @Override
  public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
    hasFailed = true;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Skep.class;
  }

  @Override
  public Skep resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return shared.orElseThrow().skep();
  }

  private static Formed form(List<String> roles) {
    var skep = Skep.onFreshHosts(Math.max(3, roles.size() + 1));
    skep.form(roles.toArray(String[]::new));
    return new Formed(skep, roles, run(skep.host(1), DESCRIBE));
  }

  /// Removes what the last class left, and returns whether the swarm is then as it was formed.
  private static boolean restore(Formed swarm) {
    var manager = swarm.skep().host(1);
    try {
      run(manager, REMOVE_SERVICES);
      swarm.skep().lab().hosts().parallelStream().forEach(host -> run(host, REMOVE_CONTAINERS));
      run(manager, REMOVE_THE_REST, swarm.state());
      assertThat(run(manager, DESCRIBE)).isEqualTo(swarm.state());
      System.out.println("The shared swarm is used again.");
      return true;
    } catch (AssertionError unfit) {
      System.out.println("The shared swarm is replaced: " + unfit.getMessage());
      return false;
    }
  }

  private static String run(Host host, String script, String... arguments) {
    var bash = Stream.of("bash", "-o", "pipefail", "-ec", script, "bash");
    return host.exec(
            CLEANING_LIMIT, Stream.concat(bash, Stream.of(arguments)).toArray(String[]::new))
        .ok();
  }
}
