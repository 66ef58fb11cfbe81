package skep.bootstrap.ssh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;

/// One configuration for each setup: `ssh` logs in to a real sshd with it, and then skep does.
@Timeout(90)
@Tag("lab")
class SshSetupsTest implements Secrets {
  @TempDir Path directory;
  private Sshd sshd;
  private Path key;

  @Override
  public Optional<char[]> passphrase(Path file, Check check) {
    throw new AssertionError("asked for a passphrase");
  }

  @Override
  public Optional<char[]> password(String login, String question, int attempt) {
    return Optional.empty();
  }

  @Override
  public Optional<char[]> sudo(String user, String host) {
    return Optional.of("secret".toCharArray());
  }

  @BeforeEach
  void start() throws Exception {
    assumeTrue(Sshd.isThere(), "no OpenSSH here");
    sshd = Sshd.start(directory, "ed25519");
    know("[127.0.0.1]:" + sshd.port(), "host_ed25519.pub");
    key = sshd.key("ed25519", "");
    assumeTrue(sshd.ssh(key) == 0, "this user may not log in to a server of its own");
  }

  @AfterEach
  void stop() {
    if (sshd != null) {
      sshd.close();
    }
    assertThat(masters()).isEmpty();
  }

  private List<ProcessHandle> masters() {
    return ProcessHandle.current()
        .descendants()
        .filter(process -> process.info().commandLine().orElse("").contains("-F " + directory))
        .toList();
  }

  private void serve(String... settings) throws Exception {
    sshd.close();
    sshd = Sshd.start(directory, List.of(settings), "ed25519");
    know("[127.0.0.1]:" + sshd.port(), "host_ed25519.pub");
  }

  private void know(String hosts, String file) throws IOException {
    Files.writeString(sshd.knownHosts(), hosts + " " + Files.readString(path(file)));
  }

  private Path path(String name) {
    return directory.resolve(name);
  }

  private SshConfig config(String... lines) throws IOException {
    var all = new ArrayList<>(List.of("Host box"));
    all.addAll(List.of(lines));
    all.addAll(
        List.of("Host *", "HostName 127.0.0.1", "Port " + sshd.port(), "IdentityFile " + key));
    return sshd.config(true, all.toArray(String[]::new));
  }

  private static SshHost connect(SshConnector connector, HostKeyPolicy policy)
      throws HostException {
    return connector.connect("box", Login.BY_CONFIGURATION, new SshTarget.Trust(policy, ""));
  }

  private SshHost connect(String... lines) throws Exception {
    return connect(new SshConnector(config(lines), this, Map.of()), HostKeyPolicy.STRICT);
  }

  private void assertBothLogIn(String... lines) throws Exception {
    config(lines);
    Sshd.run(
        "ssh",
        "-F" + path("client_config"),
        "-oBatchMode=yes",
        "-oUpdateHostKeys=no",
        "box",
        "true");
    try (var host = connect(lines)) {
      assertThat(host.keyStanding()).isEqualTo("known");
      assertThat(host.run(Script.asUser("echo in")).out()).isEqualTo("in\n");
      host.upload(path("sshd_config"), path("it's a copy").toString(), _ -> {});
      assertThat(path("it's a copy")).hasSameBinaryContentAs(path("sshd_config"));
    }
  }

  private void assertNoLoginFailed() {
    assertThat(path("sshd.log")).content().doesNotContain("authenticating user");
  }

  private String proxyCommand() {
    return "ProxyCommand ssh -F " + path("client_config") + " -W %h:%p gate";
  }

  @Test
  void a_plain_setup_starts_no_process() throws Exception {
    try (var _ = connect()) {
      assertThat(masters()).isEmpty();
    }
  }

  @Test
  void a_passphrase_is_asked_once_if_ssh_adds_keys_to_the_agent() throws Exception {
    key = sshd.key("ed25519", "open sesame");
    var asked = new ArrayList<String>();
    var secrets =
        new SshSetupsTest() {
          @Override
          public Optional<char[]> once(String prompt) {
            asked.add(prompt);
            return Optional.of("open sesame".toCharArray());
          }
        };
    var agent = new ProcessBuilder("ssh-agent", "-D", "-a" + path("agent")).start();
    try {
      while (!Files.exists(path("agent"))) {
        assertThat(agent.waitFor(20, TimeUnit.MILLISECONDS)).isFalse();
      }
      var config = config("IdentityAgent " + path("agent"), "AddKeysToAgent yes");
      for (int command = 0; command < 2; command++) {
        try (var connector = new SshConnector(config, secrets, Map.of())) {
          connect(connector, HostKeyPolicy.STRICT).close();
        }
      }
    } finally {
      agent.destroy();
    }

    assertThat(asked).singleElement().asString().contains("passphrase");
  }

  @ParameterizedTest
  @ValueSource(strings = {".pub", ""})
  void a_public_file_selects_a_key_of_the_agent(String suffix) throws Exception {
    var agent = new ProcessBuilder("ssh-agent", "-D", "-a" + path("agent")).start();
    try {
      while (!Files.exists(path("agent"))) {
        assertThat(agent.waitFor(20, TimeUnit.MILLISECONDS)).isFalse();
      }
      Sshd.run("env", "SSH_AUTH_SOCK=" + path("agent"), "ssh-add", "-q", key.toString());
      Files.delete(key);
      key = Path.of(key + suffix);
      assertBothLogIn("IdentityAgent " + path("agent"));
      assertNoLoginFailed();
    } finally {
      agent.destroy();
    }
  }

  @Test
  void user_certificates() throws Exception {
    Sshd.generate("ed25519", "", path("ca"));
    Sshd.run(
        "ssh-keygen",
        "-s" + path("ca"),
        "-Ime",
        "-n" + System.getProperty("user.name"),
        key + ".pub");
    Files.writeString(
        path("authorized_keys"), "cert-authority " + Files.readString(path("ca.pub")));
    assertBothLogIn();
    assertBothLogIn("CertificateFile " + Files.move(Path.of(key + "-cert.pub"), path("mine")));
    assertNoLoginFailed();
  }

  @Test
  void host_certificates() throws Exception {
    Sshd.generate("ed25519", "", path("ca"));
    Sshd.run(
        "ssh-keygen",
        "-s" + path("ca"),
        "-Ibox",
        "-h",
        "-n127.0.0.1",
        path("host_ed25519.pub").toString());
    serve("HostCertificate " + path("host_ed25519-cert.pub"));
    know("@cert-authority *", "ca.pub");
    assertBothLogIn();

    assertThatThrownBy(() -> connect("HostKeyAlias other")).hasMessageContaining("not known");
    know("@cert-authority *", key + ".pub");
    assertThatThrownBy(this::connect).hasMessageContaining("not known");
  }

  @Test
  void host_key_alias() throws Exception {
    know("alias", "host_ed25519.pub");
    assertBothLogIn("HostKeyAlias alias");
    know("alias", key + ".pub");
    assertThatThrownBy(() -> connect("HostKeyAlias alias", "StrictHostKeyChecking no"))
        .hasMessageContaining("has changed");
  }

  @Test
  void a_fido_key_in_an_agent() throws Exception {
    try (var agent = new SecurityKeyAgent(path("agent"))) {
      Files.writeString(path("authorized_keys"), agent.authorizedKey());
      assertBothLogIn("IdentityAgent " + path("agent"), "IdentitiesOnly no");
      assertNoLoginFailed();
    }
  }

  @Test
  void proxy_command_of_the_host_or_of_its_jump_host() throws Exception {
    assertBothLogIn(proxyCommand());
    // ssh refuses to include a file that others may write, but reads it with -F
    Files.setPosixFilePermissions(
        path("client_config"), PosixFilePermissions.fromString("rw-rw-rw-"));
    assertBothLogIn("ProxyJump hop", "Host hop", proxyCommand());
  }

  @Test
  void a_lax_configuration_does_not_weaken_the_check_of_a_jump_host() {
    assertThatThrownBy(() ->
            connect("ProxyJump hop", "Host hop", "HostKeyAlias hop", "StrictHostKeyChecking no"))
        .hasMessageContaining("not known: hop");
  }

  @Test
  void known_hosts_from_a_command_or_a_path_with_spaces() throws Exception {
    var file = Files.move(sshd.knownHosts(), path("known hosts"));
    assertBothLogIn("KnownHostsCommand /bin/cat \"" + file + "\"");
    assertBothLogIn("UserKnownHostsFile \"" + file + "\"");
  }

  @Test
  void algorithms_and_keys_that_only_openssh_offers() throws Exception {
    serve("Ciphers aes128-ctr", "MACs umac-128-etm@openssh.com");
    assertBothLogIn();
    serve("PubkeyAcceptedAlgorithms ssh-rsa");
    key = sshd.key("rsa", "");
    assertBothLogIn("PubkeyAcceptedAlgorithms ssh-rsa");
  }

  @Test
  void settings_for_interactive_use_are_ignored() throws Exception {
    try (var host =
        connect(
            proxyCommand(),
            "RemoteCommand tmux",
            "RequestTTY force",
            "ControlMaster auto",
            "ControlPersist 1h",
            "ForkAfterAuthentication yes",
            "ControlPath " + path("own"))) {
      assertThat(host.run(Script.asUser("echo in")).out()).isEqualTo("in\n");
      assertThat(masters()).isNotEmpty();
    }
  }

  @Test
  void output_of_startup_files_is_skipped_and_a_refusal_is_quoted() throws Exception {
    serve("ForceCommand printf 'Welcome'; eval \"$SSH_ORIGINAL_COMMAND\"");
    assertBothLogIn();
    serve("ForceCommand echo Please login as ubuntu");
    try (var host = connect()) {
      assertThatThrownBy(() -> host.run(Script.asUser("true")))
          .hasMessageContaining("Please login as ubuntu");
    }
  }

  @Test
  void new_keys_of_a_jump_host_and_the_host_are_each_confirmed() throws Exception {
    var inner = Files.createDirectories(path("inner"));
    Files.copy(path("authorized_keys"), inner.resolve("authorized_keys"));
    Files.delete(sshd.knownHosts());
    try (var second = Sshd.start(inner, "ed25519");
        var connector =
            new SshConnector(config(proxyCommand(), "Port " + second.port()), this, Map.of())) {
      assertThatThrownBy(() -> connect(connector, HostKeyPolicy.ACCEPT_NEW))
          .hasMessageContaining("jump host is new");
      assertThat(sshd.knownHosts()).doesNotExist();
      connector.trustNew();
      assertThatThrownBy(() -> connect(connector, HostKeyPolicy.ACCEPT_NEW))
          .hasMessageContaining("its key is new");
      connector.trustNew();
      try (var host = connect(connector, HostKeyPolicy.ACCEPT_NEW)) {
        host.storeKeys();
      }
      assertBothLogIn(proxyCommand(), "Port " + second.port());
    }
  }

  @Test
  void a_prompt_that_nobody_answers_ends_the_login() throws Exception {
    key = sshd.key("ed25519", "locked");
    assertThatThrownBy(() -> connect("AddressFamily inet"))
        .hasMessageContaining("got no valid one");
    assertThat(path("sshd.log")).content().doesNotContain("Failed");
  }

  @Test
  void a_proxy_that_fails_is_quoted_and_one_that_hangs_is_ended() throws Exception {
    assertThatThrownBy(() -> connect("ProxyCommand sh -c 'echo token expired >&2'"))
        .hasMessageContaining("token expired");
    var hangs = "ProxyCommand sh -c 'echo $$ >" + path("pid") + "; exec sleep 80'";
    assertThatThrownBy(() -> connect(hangs, "ConnectTimeout 3")).hasMessageContaining("timed out");
    var proxy = ProcessHandle.of(Long.parseLong(Files.readString(path("pid")).strip()));
    // A zombie has no command.
    for (int i = 0; proxy.flatMap(process -> process.info().command()).isPresent(); i++) {
      assertThat(i).as("polls until the proxy ends").isLessThan(500);
      Thread.sleep(20);
    }
  }

  @Test
  void a_lost_connection_is_reported() throws Exception {
    try (var host = connect("AddressFamily inet")) {
      assertThat(host.run(Script.asUser("true")).isOk()).isTrue();
      sshd.process().descendants().forEach(ProcessHandle::destroyForcibly);
      assertThatThrownBy(() -> host.run(Script.asUser("true")))
          .hasMessageContaining("connection broke");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void a_sudo_that_buffers_its_input_does_not_swallow_the_script(String openSsh) throws Exception {
    program("id", "echo 1000");
    program(
        "sudo",
        """
        [ "$1" = -S ] || exit 1
        sleep 0.2
        [ "$(dd bs=8192 count=1 2>/dev/null | head -n 1)" = secret ] || exit 1
        shift 4
        exec "$@"
        """);
    serve("ForceCommand PATH=" + directory + ":$PATH; eval \"$SSH_ORIGINAL_COMMAND\"");
    var connector = new SshConnector(config(), this, Map.of("SKEP_OPENSSH", openSsh));
    try (var host = connect(connector, HostKeyPolicy.STRICT)) {
      assertThat(host.run(Script.asRoot("echo ran")).out()).isEqualTo("ran\n");
    }
  }

  private void program(String name, String script) throws IOException {
    Files.writeString(path(name), "#!/bin/sh\n" + script);
    Files.setPosixFilePermissions(path(name), PosixFilePermissions.fromString("rwx------"));
  }
}
