package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SteppedWatch;
import skep.health.Problem;
import skep.health.problems.ViewPart;

/// Neither a command nor the dashboard reports a part of the swarm as healthy if it could not read
/// that part.
final class RefusedPartsTest {
  private static final String REASON = "the leader is too busy";
  private static final Map<String, String> HOME = Map.of("HOME", "/nowhere");

  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void deploy(@TempDir Path directory) throws IOException {
    swarm = new VirtualSwarm();
    var project =
        ComposeDirectory.create(directory, "shop").compose("services:\n  web: {<<: *base}\n");
    swarm.skep(HOME, project.line("up")).exits(0);
  }

  private static String path(ViewPart part) {
    return switch (part) {
      case CERTIFICATES -> "/certificates";
      case NETWORKS -> "/skep/networks";
      case PORTS -> "/skep/ingress";
      case ROUTES -> "/skep/routes";
      case NETWORK_PROBLEMS -> "/skep/networks/problems";
      case VOLUMES -> "/skep/volumes?files=1";
      case DATA_WARNINGS -> "/skep/data-warnings";
      case IMAGES -> "/skep/images";
    };
  }

  /// A client whose daemon responds to `path` with the current value of `status`, unless that is 0.
  private static ApiClient refusing(String path, AtomicInteger status) {
    var daemon = DaemonDialer.unix(swarm.socket(1));
    DaemonDialer dialer =
        () ->
            new DaemonDialer.Connection() {
              private final ByteArrayOutputStream request = new ByteArrayOutputStream();
              private final DaemonDialer.Connection real = daemon.dial();

              @Override
              public OutputStream out() {
                return request;
              }

              @Override
              public InputStream in() {
                if (status.get() != 0 && request.toString(UTF_8).startsWith("GET " + path + " ")) {
                  var body = "{\"message\":\"" + REASON + "\"}";
                  var head =
                      "HTTP/1.1 %d No\r\nContent-Length: %d\r\n\r\n"
                          .formatted(status.get(), body.length());
                  return new ByteArrayInputStream((head + body).getBytes(UTF_8));
                }
                try {
                  request.writeTo(real.out());
                  real.out().flush();
                  return real.in();
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }

              @Override
              public void close() throws IOException {
                real.close();
              }
            };
    return ApiClient.over("daemon", "", dialer).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);
  }

  @ParameterizedTest
  @EnumSource
  void each_command_reports_the_refusal(ViewPart part) {
    var client = refusing(path(part), new AtomicInteger(500));

    // The project has no route with HTTPS, so its status needs no certificates.
    if (part != ViewPart.CERTIFICATES) {
      assertThat(swarm.skep(HOME, client, "status shop").exits(8).out()).contains(REASON);
    }
    assertThat(swarm.skep(HOME, client, "why shop_web").exits(0).out())
        .contains("not checked: the " + part.word() + " could not be read: " + REASON);
    assertThat(swarm.skep(HOME, client, "why shop_web --format json").out())
        .contains("\"Healthy\":false", REASON);
    assertThat(swarm.skep(HOME, client, "doctor").out()).contains(REASON);
  }

  @ParameterizedTest
  @EnumSource
  void a_part_that_is_not_found_is_reported_too(ViewPart part) {
    var client = refusing(path(part), new AtomicInteger(404));

    assertThat(swarm.skep(HOME, client, "why shop_web --format json").exits(0).out())
        .contains("\"Healthy\":false", REASON);
  }

  /// Certificates and networks are left out, because the dashboard watches them as objects and
  /// shows no view without them.
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"CERTIFICATES", "NETWORKS"})
  void the_dashboard_warns_until_it_has_read_the_part(ViewPart part) {
    var status = new AtomicInteger(500);
    try (var watch =
        new SteppedWatch(refusing(path(part), status), swarm::now, (_, _) -> () -> {})) {
      var view = watch.beat();
      assertThat(view.unread()).containsExactly(Map.entry(part, REASON));
      assertThat(view.unreadWarnings())
          .singleElement()
          .extracting(Problem::cause)
          .isEqualTo("could not be read: " + REASON);

      status.set(0);
      watch.beat();
      assertThat(watch.beat().unread()).isEmpty();
    }
  }
}
