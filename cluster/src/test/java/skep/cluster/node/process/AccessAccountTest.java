package skep.cluster.node.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

class AccessAccountTest {
  @TempDir Path directory;

  @Test
  void a_valid_key_gets_a_forced_command_and_no_comment() {
    var valid = new UserKey("ssh-ed25519", "AAAA", "\nssh-rsa CCCC", Optional.empty());
    var expired = new UserKey("ssh-ed25519", "BBBB", "", Optional.of(Instant.EPOCH));
    var user =
        new User(
            "u",
            Version.NONE,
            Instant.EPOCH,
            UserRole.VIEW,
            List.of(valid, expired),
            UserGrants.NONE);

    assertThat(AccessAccount.authorizedKeys(List.of(user), Path.of("/s"), Instant.EPOCH))
        .isEqualTo(
            "restrict,command=\"exec /bin/sh /var/lib/skep-access/relay.sh /s %s\" ssh-ed25519 AAAA\n"
                .formatted(valid.fingerprint()));
  }

  @Test
  void the_relay_names_the_key_copies_both_ways_and_ends_with_its_session() throws Exception {
    assumeTrue(Files.exists(Path.of("/proc/self")), "needs Linux");
    var socket = directory.resolve("s");
    var script = Files.writeString(directory.resolve("relay.sh"), AccessAccount.relay());
    var builder = new ProcessBuilder("sh", script.toString(), socket.toString(), "KEY");
    builder.environment().put("SSH_ORIGINAL_COMMAND", "docker system dial-stdio");
    var bytes = new byte[1 << 20];
    new Random(1).nextBytes(bytes);

    try (var server =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(socket))) {
      var relay = builder.start();
      try (var daemon = server.accept()) {
        var in = Channels.newInputStream(daemon);
        assertThat(new String(in.readNBytes(4), UTF_8)).isEqualTo("KEY\n");
        inBackground(() -> in.transferTo(Channels.newOutputStream(daemon)));
        inBackground(() -> {
          try (var out = relay.getOutputStream()) {
            out.write(bytes);
          }
        });
        assertThat(relay.getInputStream().readNBytes(bytes.length)).isEqualTo(bytes);

        relay.getInputStream().close();
        assertThat(relay.waitFor(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
      } finally {
        relay.destroyForcibly();
      }
    }
  }

  private interface Copy {
    void run() throws IOException;
  }

  private static void inBackground(Copy copy) {
    Thread.startVirtualThread(() -> {
      try {
        copy.run();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }
}
