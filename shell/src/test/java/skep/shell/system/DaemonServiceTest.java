package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.bootstrap.host.FactsScript;
import skep.client.ApiClient;
import skep.shell.FakeApi;
import skep.shell.FakePacer;
import skep.shell.system.Finding.Grade;

/// A host with systemd, whose daemon is started by hand for the first time.
class DaemonServiceTest {
  private static final Path SOCKET = Path.of("/run/skep/skep.sock");

  @TempDir Path root;

  private final List<String> asked = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private boolean isBroken;
  private boolean isRunning;

  /// A systemd that does what it is asked to.
  private boolean systemctl(String... words) throws IOException {
    asked.add(String.join(" ", words));
    var link = root.resolve("etc/systemd/system/multi-user.target.wants/skep.service");
    switch (words[0]) {
      case "start" -> isRunning = !isBroken;
      case "stop" -> isRunning = isBroken; // somebody else's daemon can start then
      case "enable" -> Files.createSymbolicLink(link, Path.of("../skep.service"));
      case "disable" -> Files.delete(link);
      default -> assertThat(words).containsExactly("daemon-reload");
    }
    return true;
  }

  @BeforeEach
  void boot() throws IOException {
    Files.createDirectories(root.resolve("run/systemd/system"));
    Files.createDirectories(root.resolve("etc/systemd/system/multi-user.target.wants"));
    Files.createDirectories(root.resolve("usr/local/bin"));
    var program = Files.createFile(root.resolve("usr/local/bin/skep"));
    assertThat(program.toFile().setExecutable(true)).isTrue();
  }

  private BootUnit unit() {
    return new BootUnit(root, this::systemctl);
  }

  private DaemonService service(boolean isRoot) {
    var nobody = ApiClient.unix(root.resolve("nobody"));
    var api = new FakeApi().on("GET /_ping", () -> isRunning ? "OK" : nobody.get("/").body());
    var detached = new DetachedDaemon(api, new FakePacer(Instant.EPOCH), Map.of());
    return new DaemonService(detached, unit(), isRoot, notes::add);
  }

  @Test
  void a_host_that_joins_by_hand_comes_back_after_a_reboot() {
    var service = service(true);

    service.ensureRunning();
    service.startAtBoot(true);

    assertThat(asked).containsExactly("daemon-reload", "start skep.service", "enable skep.service");
    assertThat(root.resolve("etc/systemd/system/skep.service"))
        .hasContent(FactsScript.resource("skep.service"));
    assertThat(root.resolve("etc/needrestart/conf.d/skep.conf"))
        .hasContent(FactsScript.resource("needrestart.conf"));
    assertThat(notes)
        .containsExactly(
            "The daemon starts at boot: systemd unit skep.service (--no-service: it does not)");
    assertThat(HostFindings.boot(unit().isEnabled(), true).grade()).isEqualTo(Grade.OK);
  }

  @Test
  void the_unit_is_enabled_before_a_join_and_stays_so_only_on_a_member() throws IOException {
    var service = service(true);
    Supplier<String> failingJoin =
        () -> {
          assertThat(unit().isEnabled()).isTrue();
          throw new IllegalStateException("timeout");
        };

    assertThatIllegalStateException().isThrownBy(() -> service.enterSwarm(failingJoin));
    assertThat(unit().isEnabled()).isFalse();
    assertThat(notes).isEmpty();

    Files.createDirectories(root.resolve("var/lib/skep/certificates"));
    assertThatIllegalStateException().isThrownBy(() -> service.enterSwarm(failingJoin));
    assertThat(unit().isEnabled()).isTrue();
    assertThat(notes).singleElement().asString().contains("starts at boot");
  }

  @Test
  void a_host_that_leaves_starts_nothing_at_boot() {
    var service = service(true);
    service.ensureRunning();
    service.startAtBoot(true);
    notes.clear();

    service.startAtBoot(false);

    assertThat(unit().isEnabled()).isFalse();
    assertThat(notes).hasSize(1).first().asString().contains("not start at boot any more");
  }

  @Test
  void without_the_service_nothing_is_asked_of_systemd() {
    isRunning = true;
    var starter = service(true).withoutService();

    starter.ensureRunning();
    starter.startAtBoot(true);

    assertThat(asked).isEmpty();
  }

  @Test
  void a_unit_of_an_earlier_version_is_renewed() throws Exception {
    var now = FactsScript.resource("skep.service");
    var unit = root.resolve("etc/systemd/system/skep.service");
    Files.writeString(unit, now.replace("RestrictNamespaces=net", "RestrictNamespaces=yes"));

    unit().install();

    assertThat(unit).hasContent(now);
    assertThat(unit.resolveSibling("skep-netns.service"))
        .hasContent(FactsScript.resource("skep-netns.service"));
  }

  @Test
  void a_unit_of_level_18_is_renewed() throws Exception {
    var unit = root.resolve("etc/systemd/system/skep.service");
    Files.writeString(
        unit,
        "[Unit]\nDocumentation=man:skep(1)\n[Service]\nExecStart=/usr/local/bin/skep daemon\n");

    unit().install();

    assertThat(unit).hasContent(FactsScript.resource("skep.service"));
  }

  @Test
  void a_unit_that_is_there_is_kept() throws IOException {
    var unit = root.resolve("etc/systemd/system/skep.service");
    Files.writeString(unit, "[Service]\nExecStart=/opt/my/skep daemon\n");

    service(true).ensureRunning();

    assertThat(unit).content().contains("/opt/my/skep");
  }

  @Test
  void an_operators_own_unit_counts() throws IOException {
    assertThat(unit().isEnabled()).isFalse();
    var own = root.resolve("etc/systemd/system/multi-user.target.wants/hive.service");
    Files.writeString(own, "[Service]\nExecStart=/usr/local/bin/skep daemon\n");

    assertThat(unit().isEnabled()).isTrue();
  }

  @Test
  void where_systemd_cannot_start_it_the_daemon_runs_all_the_same() {
    isBroken = true;

    service(true).ensureRunning();

    assertThat(asked).endsWith("start skep.service", "stop skep.service");
    assertThat(notes).singleElement().asString().contains("journalctl -u skep");
  }

  @Test
  void an_ordinary_user_is_told_what_root_has_to_type() {
    isRunning = true;

    service(false).startAtBoot(true);

    assertThat(asked).isEmpty();
    assertThat(notes)
        .containsExactly("warning: the daemon does not start at boot: sudo skep install --service");
  }

  @Test
  void a_member_whose_daemon_is_off_is_not_told_to_make_a_swarm() throws IOException {
    assertThat(DaemonService.hint(SOCKET, Map.of(), unit()))
        .containsSubsequence("skep bootstrap apply USER@HOST", "skep demo", "skep swarm init");
    assertThat(DaemonService.hint(SOCKET, Map.of("SKEP_STATE", "/nowhere"), unit()))
        .contains("`skep daemon`");

    Files.createDirectories(root.resolve("var/lib/skep/certificates"));

    assertThat(DaemonService.hint(SOCKET, Map.of(), unit()))
        .isEqualTo("this host's daemon is off: start it with `sudo skep install --service`");
    Files.createFile(root.resolve("etc/systemd/system/skep.service"));
    assertThat(DaemonService.hint(SOCKET, Map.of(), unit()))
        .isEqualTo("this host's daemon is off: start it with `sudo systemctl start skep`");
  }

  @Test
  void a_member_that_nothing_starts_at_boot_has_a_problem() {
    assertThat(HostFindings.boot(false, true).grade()).isEqualTo(Grade.FAIL);
    assertThat(HostFindings.boot(false, true).fix()).isEqualTo("sudo skep install --service");
    assertThat(HostFindings.boot(false, false).grade()).isEqualTo(Grade.NOTE);
  }
}
