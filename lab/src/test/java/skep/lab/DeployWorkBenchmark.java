package skep.lab;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Counts what three daemons do for the {@link FixedStack}, with Flight Recorder. The recordings
/// stay in `target/deploy-work`, and also hold CPU samples. No figure fails the benchmark.
@Tag("slow")
@Tag("long")
final class DeployWorkBenchmark {
  private static final Path RECORDINGS = Path.of("target/deploy-work");
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  /// Each call of these is counted, by its caller.
  private static final String METHODS =
      String.join(
          ";",
          "skep.core.store.StoreFsm::apply",
          "skep.core.reconcile.Pass::run",
          "skep.cluster.transport.WebSocketLink::send",
          "skep.cluster.engine.docker.EngineHttp::send",
          "skep.base.AtomicFile::fill",
          "skep.core.routing.IngressRouter::httpRoutes",
          "skep.core.overlay.table.OverlayRouter::network",
          "skep.cluster.overlay.linux.OverlayResolver::serve",
          "skep.cluster.node.process.RemoteDataPath::call");

  private static final String EVENTS =
      String.join(
          " ",
          "+jdk.ProcessStart#enabled=true +jdk.ProcessStart#stackTrace=true",
          "+jdk.FileForce#enabled=true +jdk.FileForce#threshold=0ms",
          "+jdk.CPUTimeSample#enabled=true +jdk.CPUTimeSample#throttle=10ms",
          "+jdk.MethodTrace#enabled=true +jdk.MethodTrace#threshold=0ms",
          "+jdk.MethodTrace#stackTrace=true '+jdk.MethodTrace#filter=" + METHODS + "'");

  private final Skep skep = Skep.onFreshHosts();

  @Test
  void a_first_deploy_and_one_with_routes() throws IOException {
    skep.form("manager", "manager");
    // The start of a recording pauses a daemon, which must not count as Down.
    skep.ok(1, "swarm", "update", "--dispatcher-heartbeat", "10s");
    var stack = FixedStack.onSkep(skep);
    count("first", stack::deploy);
    stack.remove();
    count("routes", stack::deployWithRoutes);
  }

  private void count(String name, DoubleSupplier deploy) throws IOException {
    HOSTS.parallelStream().forEach(host -> jcmd(host, "JFR.start name=w settings=none " + EVENTS));
    double seconds = deploy.getAsDouble();
    HOSTS.parallelStream().forEach(host -> jcmd(host, "JFR.stop name=w filename=/run/skep/w.jfr"));

    SortedMap<String, int[]> counts = new TreeMap<>();
    for (int host : HOSTS) {
      var file = Files.createDirectories(RECORDINGS).resolve(name + host + ".jfr");
      Files.copy(skep.host(host).root().resolve("run/skep/w.jfr"), file, REPLACE_EXISTING);
      for (var event : RecordingFile.readAllEvents(file)) {
        work(event).ifPresent(kind -> counts.computeIfAbsent(kind, _ -> new int[3])[host - 1]++);
      }
    }
    assertThat(counts).isNotEmpty();
    System.out.printf("%s, %.0f s%n  h1   h2   h3%n", name, seconds);
    counts.forEach((kind, n) -> System.out.printf("%4d %4d %4d  %s%n", n[0], n[1], n[2], kind));
  }

  private static Optional<String> work(RecordedEvent event) {
    return switch (event.getEventType().getName()) {
      case "jdk.ProcessStart" -> Optional.of("start " + shortened(event.getString("command")));
      case "jdk.FileForce" -> Optional.of("fsync " + event.getString("path"));
      case "jdk.MethodTrace" -> Optional.of(call(event));
      default -> Optional.empty();
    };
  }

  /// The program with its first arguments.
  private static String shortened(String command) {
    return command.replaceFirst("--net=\\S+ ", "").replaceFirst("^((\\S+ ){4}).*", "$1");
  }

  /// Such as `EngineHttp.send from DockerEngine.inspected`.
  private static String call(RecordedEvent trace) {
    RecordedMethod called = trace.getValue("method");
    var caller =
        trace.getStackTrace().getFrames().stream()
            .map(RecordedFrame::getMethod)
            .filter(method -> method.getType().getName().startsWith("skep."))
            .filter(method -> !method.isHidden())
            .filter(method -> !method.getType().getName().startsWith(called.getType().getName()))
            .findFirst();
    return name(called) + caller.map(method -> " from " + name(method)).orElse("");
  }

  private static String name(RecordedMethod method) {
    return method.getType().getName().replaceFirst(".*\\.", "") + "." + method.getName();
  }

  private void jcmd(int host, String command) {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    skep.shell(host, jcmd + " -J-XX:TieredStopAtLevel=1 " + Skep.DAEMON + " " + command).ok();
  }
}
