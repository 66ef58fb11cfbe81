package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Obeys;
import skep.cluster.sim.VirtualSwarm;
import skep.model.User;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// The expiry, the renewal and the removal of users' keys.
final class KeyLifeTest {
  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    for (int number = 1; number <= 3; number++) {
      Files.writeString(directory.resolve(number + ".pub"), SampleKeys.line(number));
    }
  }

  private Run root(String line) {
    return swarm.skep(line.replace("--key #", "--key " + directory + "/"));
  }

  private Optional<Instant> end(int key) {
    var user = swarm.state().object(User.KIND, "ci").orElseThrow();
    return user.key(SampleKeys.fingerprint(key)).orElseThrow().expiresAt();
  }

  private static List<String> commands(String text) {
    return Pattern.compile("skep ([^`;\n]*)")
        .matcher(text)
        .results()
        .map(it -> it.group(1))
        .toList();
  }

  @Obeys("key-expiring")
  @Test
  void an_expiry_is_announced_without_failing_anything_until_its_advice_is_obeyed()
      throws IOException {
    root("user add ci --key #2.pub --role deploy --stack shop --image registry.test/").exits(0);
    root("user add ci --key #1.pub --expires 15d").exits(0);
    var up =
        ComposeDirectory.create(directory, "shop")
            .compose("services: {web: {<<: *base}}")
            .line("up");
    var ci = swarm.userClient(1, 1);
    assertThat(swarm.skep(ci, up).exits(0).err()).doesNotContain("expires");
    int statusBefore = root("status shop").exit();
    int doctorBefore = root("doctor").exit();

    root("user add ci --key #1.pub --expires 2d").exits(0);

    var key = SampleKeys.fingerprint(1).substring(0, 15);
    var text = "the key %s of user ci expires in ".formatted(key);
    var fix = "user add ci --key %s --expires 90d".formatted(key);
    assertThat(swarm.skep(ci, up).exits(0).err()).containsOnlyOnce(text).contains(fix);
    assertThat(root("status shop").exits(statusBefore).out()).contains(text, fix);
    assertThat(commands(root("doctor").exits(doctorBefore).out())).contains(fix);

    root(fix).exits(0);

    assertThat(root("doctor").out()).doesNotContain(key);
    assertThat(end(1).orElseThrow()).isAfter(swarm.now().plus(Duration.ofDays(89)));
    assertThat(end(2)).isEmpty();
  }

  @Test
  void renewing_leaves_expired_and_permanent_keys_beside_a_valid_one() {
    root("user add ci --role view --key #1.pub --expires 2s").exits(0);
    root("user add ci --key #2.pub").exits(0);
    swarm.pass(Duration.ofSeconds(3));
    var expired = end(1);
    assertThat(root("user add ci --expires 90d").exits(2).err()).contains("--key");
    root("user add ci --key #3.pub --expires 1d").exits(0);

    var lines = root("user add ci --expires 90d").exits(0).out().lines();

    assertThat(lines.filter(line -> line.contains("before:")))
        .singleElement()
        .asString()
        .contains(SampleKeys.fingerprint(3));
    assertThat(end(1)).isEqualTo(expired);
    assertThat(end(2)).isEmpty();
    assertThat(end(3).orElseThrow()).isAfter(swarm.now().plus(Duration.ofDays(89)));
    root("user add ci --key SHA256:0123456789 --expires 90d").exits(3);
    root("user add ci --key SHA256: --expires 90d").exits(3);
    root("user add nobody --role view --key " + SampleKeys.fingerprint(1)).exits(3);
  }

  @Test
  void a_first_expiry_is_for_all_keys_and_a_late_renewal_for_the_last_one() {
    root("user add ci --role view --key #1.pub --key #2.pub").exits(0);
    root("user add ci --expires 5s").exits(0);
    assertThat(end(1)).isPresent().isEqualTo(end(2));
    root("user add ci --key #2.pub --expires 8s").exits(0);
    swarm.pass(Duration.ofSeconds(10));

    root("user add ci --expires never").exits(0);

    assertThat(end(1)).isPresent();
    assertThat(end(2)).isEmpty();
  }

  @Test
  void an_administrator_who_loses_access_leaves_a_list_of_what_to_replace() {
    var token = "skep swarm join-token --rotate manager";
    root("user add bob --role admin --key #1.pub --key #2.pub").exits(0);
    assertThat(root("user add bob --expires 90d").exits(0).err()).doesNotContain(token);
    assertThat(root("user rm bob --dry-run").err()).doesNotContain(token);
    assertThat(root("user rm bob --key #2.pub").exits(0).err()).contains(token);
    assertThat(root("user add bob --role view").exits(0).err())
        .contains(token, "backup", "variables", "registry", "SSH")
        .doesNotContain("unlock");
    assertThat(root("user rm bob").exits(0).err()).isEmpty();

    root("swarm update --autolock").exits(0);
    root("user add bob --role admin --key #1.pub").exits(0);
    root("user add eve --role admin --key #2.pub").exits(0);
    var removed = swarm.skep(swarm.userClient(1, 1), "user rm eve bob").exits(0);

    assertThat(removed.out()).isEqualTo("eve\nbob\n");
    assertThat(removed.err()).containsOnlyOnce(token).contains("unlock-key --rotate");
    root("secret create SECRET " + directory.resolve("1.pub")).exits(0);
    // The virtual swarm can rotate nothing, so this shows only that each command is understood.
    for (var command : commands(removed.err())) {
      var line = command.replace("FILE", directory + "/2.pub").replace("STACK", "shop");
      var run = swarm.skep(line, "typed", "typed");
      assertThat(run.exit()).as("%s: %s", line, run.err()).isNotEqualTo(2);
    }
  }

  @Test
  void a_key_whose_options_would_be_lost_is_refused() throws IOException {
    Files.writeString(directory.resolve("4.pub"), "from=\"192.0.2.1\" " + SampleKeys.line(1));

    assertThat(root("user add ci --role view --key #4.pub").exits(2).err()).contains("from=");

    assertThat(swarm.state().object(User.KIND, "ci")).isEmpty();
  }
}
