package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A host behind a ProxyCommand, so reached by the system's `ssh`: as root with a key, and as a
/// user with a password for login and sudo, on a server that forbids forwarding. `-Dskep.sudo=PATH`
/// gives the host another sudo, such as sudo-rs.
@Tag("slow")
@Timeout(900)
final class ProxiedHostTest {
  private static final String PASSWORD = " right \\ 'horse' $x";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir Path home;

  @Test
  void it_is_bootstrapped_and_its_context_works() throws IOException {
    try (var bare = BareHosts.many(1)) {
      var host = bare.host(1);
      prepare(host);
      try {
        var operator = operator(host);
        assertThat(
                operator
                    .withInput(PASSWORD, "bootstrap", "check", "--password-stdin", "ops@box:2202")
                    .stdout())
            .contains("its key is new");
        assertThat(
                operator
                    .withInput(
                        PASSWORD, "bootstrap", "apply", "--yes", "--password-stdin", "ops@box:2202")
                    .ok())
            .contains("1 of 1 nodes ready");
        try (var screen =
            new Screen(150, 30, Map.of(), String.join(" ", operator.command("node", "ls")))) {
          screen.shows(TIMEOUT, "ops@.* password:");
          screen.line(PASSWORD).shows(TIMEOUT, "sudo password");
          screen.line(PASSWORD).shows(TIMEOUT, "Leader");
          assertThat(screen.text()).doesNotContain("horse");
        }
        assertThat(operator.skep("node", "ls").stderr()).contains("asked for a password");
        for (var url : List.of("root@box", "root@" + host.address() + ":2202")) {
          var command = operator.command(List.of("SKEP_HOST=ssh://" + url), "node", "ls");
          assertThat(Result.of(TIMEOUT, command).ok()).contains("Leader");
        }
        assertKillLeavesNoSsh(operator);
        operator
            .withInput(PASSWORD, "bootstrap", "reset", "--confirm=skep", "--password-stdin")
            .ok();
      } finally {
        host.exec(
            "sh",
            "-c",
            "kill $(cat /run/sshd2.pid); rm -f /usr/local/bin/sudo /etc/sudoers.d/proxied");
      }
    }
  }

  private static void prepare(Host host) {
    var sudo = System.getProperty("skep.sudo", "");
    if (!sudo.isEmpty()) {
      host.install(Path.of(sudo), "/usr/local/bin/sudo");
      host.exec("chmod", "4755", "/usr/local/bin/sudo").ok();
    }
    var script =
        """
        id ops || useradd -m -s /bin/sh ops
        printf 'ops:%s\\n' "$1" | chpasswd
        echo 'ops ALL=(ALL:ALL) ALL' >/etc/sudoers.d/proxied
        chmod 440 /etc/sudoers.d/proxied
        /usr/sbin/sshd -p 2202 -oPidFile=/run/sshd2.pid -oDisableForwarding=yes \\
          -oUsePAM=yes -oPasswordAuthentication=yes -oKbdInteractiveAuthentication=no
        """;
    host.exec("sh", "-ec", script, "sh", PASSWORD).ok();
  }

  private Operator operator(Host host) throws IOException {
    var plain = Operator.at(home);
    var config =
        """
        Host box
          HostName %1$s
          HostKeyAlias box
          ProxyCommand ssh -F %2$s -W %%h:%%p root@%1$s
          UserKnownHostsFile %3$s
          StrictHostKeyChecking ask
          %4$s
        Host *
        Include %2$s
        """
            .formatted(
                host.address(),
                plain.sshConfig(),
                home.resolve("known_hosts"),
                Files.readAllLines(plain.sshConfig()).stream()
                    .filter(line -> line.contains("IdentityFile"))
                    .findFirst()
                    .orElseThrow());
    return new Operator(home, plain.jar(), plain.write("ssh_config", config));
  }

  private static void assertKillLeavesNoSsh(Operator operator) throws IOException {
    // A kept login outlives its command on purpose.
    var own = List.of("SKEP_HOST=ssh://root@box", "SKEP_KEEP_CONNECTION=0");
    var skep = new ProcessBuilder(operator.command(own)).start();
    List<ProcessHandle> helpers;
    try {
      skep.outputWriter().append("node ls\n").flush();
      assertThat(skep.inputReader().readLine()).contains("HOSTNAME");
      helpers = skep.descendants().toList();
    } finally {
      skep.destroyForcibly();
    }
    assertThat(helpers).isNotEmpty();
    Await.within(
        TIMEOUT,
        "ssh has ended",
        () -> helpers.stream().allMatch(one -> one.info().command().isEmpty()));
  }
}
