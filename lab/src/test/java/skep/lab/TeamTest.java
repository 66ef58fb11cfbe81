package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.ProjectSwarm.curl;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// A user with limited rights, on a machine that has only a key, works through the hosts' real sshd
/// until the key is revoked. It deploys the example by the manual's lines for CI, and no request
/// fails in a good deploy or a bad one.
///
/// Host 1 is bootstrapped, host 2 has systemd too, and host 3 has none. The user builds with the
/// legacy builder of host 3, which has an old Engine.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // set before the first test
final class TeamTest {
  private static final Path PAGE = Path.of("../docs/hosts/team.md");
  private static final String HAS_KEYS = "test -s /var/lib/skep-access/.ssh/authorized_keys";
  private static final String HAS_ACCOUNT = "id skep-access";
  private static final Duration SOON = Skep.SOON;
  private static final int PORT = 8081;

  @AutoClose private ProjectSwarm swarm;
  private Skep skep;
  private Laptop ci;

  @BeforeAll
  void form(@TempDir Path home) throws IOException {
    swarm = new ProjectSwarm(Skep.onNewHosts(2, "--systemd").lab(), home);
    skep = Skep.onFreshHosts(3, "--old-engine", "h3");
    skep.shell(1, "rm /usr/local/bin/skep").ok();
    Operator.at(home).skep("bootstrap", "apply", "--yes", "root@" + skep.host(1).address()).ok();
    skep.join(2, "worker");
    ci = new Laptop(home, skep.lab());
    ci.checkOutExample();
  }

  @Test
  @Order(1)
  void the_first_user_gives_managers_an_account_that_has_no_shell() throws IOException {
    assertThat(holds(1, HAS_ACCOUNT)).isFalse();

    assertThat(addUser()).contains("docker-node01");

    assertThat(skep.shell(1, "find /var/lib/skep-access ! -user root -o -perm /022").ok())
        .isEmpty();
    assertThat(ci.docker(1, "node ls").ok()).contains("docker-node02");
    assertThat(ci.docker(1, "ps").stderr()).contains("no Docker Engine");
    assertThat(ci.sh("bin/ssh skep-access@" + skep.host(1).address() + " id").stderr())
        .contains("has no shell");
    assertThat(holds(2, HAS_ACCOUNT)).isFalse();
  }

  @Test
  @Order(2)
  void the_account_follows_the_role_of_its_host() throws IOException {
    skep.ok(1, "node", "promote", "docker-node02");
    skep.join(3, "manager");
    Await.within(SOON, "h2 and h3 have the key", () -> holds(2, HAS_KEYS) && holds(3, HAS_KEYS));
    assertThat(addUser()).contains("docker-node01 or docker-node02 or docker-node03");

    skep.shell(3, "mount --bind /dev/null /usr/bin/perl").ok();
    assertThat(ci.docker(3, "node ls").ok()).as("without perl").contains("docker-node03");
    skep.shell(3, "echo AllowUsers root >>/etc/ssh/sshd_config").ok();
    assertThat(skep.run(1, "doctor").stdout())
        .contains("on docker-node03: in /etc/ssh/sshd_config, add skep-access to AllowUsers");
    skep.shell(3, "sed -i /AllowUsers/d /etc/ssh/sshd_config; umount /usr/bin/perl").ok();

    skep.ok(1, "node", "demote", "docker-node03");
    Await.within(SOON, "h3 has no keys", () -> !holds(3, HAS_KEYS));
    assertThat(ci.docker(3, "node ls").exit()).isNotZero();
    skep.ok(3, "swarm", "leave", "--force");
    Await.within(SOON, "h3 has no account", () -> !holds(3, HAS_ACCOUNT));

    skep.ok(1, "node", "rm", "--force", "docker-node03");
    skep.join(3, "manager");
  }

  @Test
  @Order(3)
  void the_key_deploys_the_example_and_serves_every_interface() throws IOException {
    skep.ok(1, "node", "drain", "docker-node01");
    ci.job(deployment()).ok();
    curl("-d", "text=hello", url(2)).ok();

    // More connections at once than sshd allows sessions on one login.
    var forwarded =
        ci.job(
            """
            skep cp guestbook_proxy:/etc/passwd ../copy; cat ../copy
            skep forward guestbook_proxy %1$d:80 & forward=$!
            trap 'kill $forward' EXIT
            curl -s --retry 60 --retry-connrefused --retry-delay 1 --noproxy '*' 127.0.0.1:%1$d
            python3 -c '
            import socket
            held = [socket.create_connection(("127.0.0.1", %1$d), 60) for _ in range(14)]
            for s in held:
                s.sendall(b"GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n"); print(s.recv(15))
            '
            """
                .formatted(freePort()));
    assertThat(forwarded.ok()).contains("root:");
    assertThat(forwarded.ok().lines().filter(line -> line.contains("200 OK"))).hasSize(14);
    try (var terminal = Tmux.open(120, 40, Map.of())) {
      terminal.type("sh " + ci.script("skep"));
      terminal.press("Enter");
      terminal.await(SOON, "You are ci: role deploy, stack guestbook");
      terminal.type("dash");
      terminal.press("Enter");
      terminal.await(SOON, "migrate");
    }
    ci.docker(2, "service scale -d guestbook_web=2").ok();
    assertThat(ci.docker(2, "stack ls").ok()).contains("guestbook");
    assertThat(changes()).contains("ci create", "ci cp", "ci forward").doesNotContain("refused");

    ci.job("skep run guestbook_proxy echo hush-hush").ok();
    // A node saves a log just before it removes the container.
    var containers = "docker ps -aq -f name=proxy-run- | grep .";
    Await.within(
        SOON, "the job's container is gone", () -> !holds(2, containers) && !holds(3, containers));
    assertThat(skep.ok(1, "logs", "--since", "1h")).doesNotContain("hush-hush");

    var mount = "service update --mount-add type=bind,src=/,dst=/h guestbook_web";
    assertThat(ci.docker(2, mount).exit()).isNotZero();
  }

  @Test
  @Order(4)
  void no_request_fails_in_a_good_deploy_and_a_bad_one_after_the_leader_has_died()
      throws Exception {
    var deployment = deployment();
    new DataSwarm(skep).awaitLeadOfFirst();
    skep.host(1).kill();

    swarm.assertNoRequestFails(
        List.of(skep.host(2), skep.host(3)),
        PORT,
        2,
        () -> {
          var change =
              "sed -i s/first/second/ nginx.conf; sed -i 's/\"Guestbook\"/\"Good\"/' web/app.py\n";
          ci.job(change + deployment).ok();
          assertGoodVersionServes();

          // The web server never listens. The default start timeout is 15 minutes.
          ci.skipHost(1);
          var fault =
              """
              sed -i 's/"Good"/"Bad"/; s/ThreadingHTTPServer(.*/signal.pause()/' web/app.py
              echo 'services: {web: {deploy: {labels: {skep.compose.start-timeout: 5s}}}}' >compose.override.yaml
              export COMPOSE_FILE=compose.yaml:compose.override.yaml
              """;
          var failed = ci.job(fault + deployment);
          assertThat(failed.exit()).isEqualTo(1);
          assertThat(failed.stdout() + failed.stderr()).contains("guestbook_web", "8000");
          assertGoodVersionServes();
        });
  }

  /// Only the project's nginx has a port, and it does not change.
  @Test
  @Order(5)
  void a_web_that_responds_with_500_behind_the_proxy_is_taken_back() throws IOException {
    var fault =
        "export COMPOSE_FILE=compose.yaml; rm -f compose.override.yaml; sed 's/send_response(200)/send_response(500)/' %s >web/app.py\n"
            .formatted(Path.of("../examples/guestbook/web/app.py").toAbsolutePath());

    var failed = ci.job(fault + deployment());

    assertThat(failed.exit()).as(failed.stdout()).isEqualTo(1);
    assertThat(failed.stdout() + failed.stderr()).contains("rolled back", "status 500");
    for (int i = 0; i < 5; i++) {
      assertGoodVersionServes();
    }
  }

  @Test
  @Order(6)
  void a_revocation_ends_what_is_open() throws Exception {
    var open =
        List.of(
            ci.background("logs", () -> ci.job("skep logs -f db >../logs 2>&1")),
            ci.background(
                "exec", () -> ci.job("skep exec proxy sh -c 'echo in; sleep 600' >../exec")),
            ci.background(
                "docker", () -> ci.docker(2, "service logs -f guestbook_db >docker 2>&1")));

    skep.ok(3, "user", "rm", "ci");

    for (var command : open) {
      command.get(Await.onThisMachine(SOON).toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(open.get(0).get().exit()).isNotZero();
    assertThat(open.get(1).get().exit()).isNotZero();
    // Docker's client still has its multiplexed connection.
    assertThat(ci.docker(2, "service ls").stderr()).contains("this SSH key was removed");
    assertThat(ci.job("skep ps").stderr()).contains("removed or expired");
    assertThat(changes()).contains("ci refused", "ci exec");
  }

  @Test
  @Order(7)
  void a_reset_removes_the_account() {
    skep.host(1).start();
    assertThat(holds(1, HAS_ACCOUNT)).isTrue();

    Operator.at(swarm.scratch())
        .skep("bootstrap", "reset", "--confirm=skep", "root@" + skep.host(1).address())
        .ok();

    assertThat(holds(1, HAS_ACCOUNT + " || ls /var/lib/skep-access")).isFalse();
  }

  private String addUser() throws IOException {
    return skep.shell(
            1,
            "skep user add ci --key '%s' ".formatted(ci.publicKey())
                + "--role=deploy --stack=guestbook --port=%d --image=%s/library/"
                    .formatted(PORT, skep.lab().registry()))
        .ok();
  }

  private boolean holds(int host, String test) {
    return skep.shell(host, test).exit() == 0;
  }

  private String changes() {
    return skep.ok(2, "changes", "--format", "{{.User}} {{.Action}}");
  }

  private void assertGoodVersionServes() {
    for (int host : List.of(2, 3)) {
      assertThat(curl("-i", url(host)).ok())
          .contains("X-Guestbook: second", "<h1>Good", "<li>hello");
    }
  }

  private String url(int host) {
    return "http://%s:%d/".formatted(skep.host(host).address(), PORT);
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  /// A code block of the section on CI, from 0.
  private static String block(int number) throws IOException {
    var section = Files.readString(PAGE).split("## Deploying from CI", -1)[1];
    return section.split("```sh\n", -1)[number + 1].split("```", -1)[0];
  }

  /// The page's stack is `shop`.
  private static String deployment() throws IOException {
    return block(1).replace("-p shop", "-p guestbook");
  }

  /// A machine with a key, the hosts' public keys, and a Docker Engine for builds: that of host 3.
  private static final class Laptop {
    private final Path home;
    private final Lab lab;
    private String skipped = "none";

    Laptop(Path home, Lab lab) throws IOException {
      this.home = home;
      this.lab = lab;
      var bin = Files.createDirectories(home.resolve("bin"));
      Files.writeString(
          bin.resolve("ssh"),
          """
          #!/bin/sh
          exec /usr/bin/ssh -F none -i %1$s/key -o UserKnownHostsFile=%1$s/hosts -o BatchMode=yes \\
            -o ControlMaster=auto -o ControlPath=%1$s/m-%%h -o ControlPersist=5m "$@"
          """
              .formatted(home));
      Files.writeString(
          Files.createDirectories(home.resolve("skep")).resolve("skep"),
          "#!/bin/sh\nexec %s \"$@\"\n".formatted(String.join(" ", Skep.launchOften(Skep.jar()))));
      var addresses = lab.hosts().stream().map(Host::address).collect(Collectors.joining(" "));
      sh("chmod +x bin/ssh skep/skep; ssh-keygen -q -t ed25519 -N '' -f key; ssh-keyscan -T 30 -t ed25519 %s >hosts"
              .formatted(addresses))
          .ok();
    }

    String publicKey() throws IOException {
      return Files.readString(home.resolve("key.pub")).strip();
    }

    /// With the lab's registry in place of Docker Hub.
    void checkOutExample() {
      Result.of(Operator.LIMIT, List.of("./example-images", engine(), lab.registry())).ok();
      sh("""
      cp -r %s guestbook; ln -s guestbook project; cd guestbook
      sed -Ei 's#(image:|FROM) #&%s/library/#' compose.yaml web/Dockerfile
      """
              .formatted(Path.of("../examples/guestbook").toAbsolutePath(), lab.registry()))
          .ok();
    }

    private String engine() {
      return "unix://" + lab.host(3).root().resolve("run/docker.sock");
    }

    void skipHost(int number) {
      skipped = "--host ssh://skep-access@" + lab.host(number).address();
    }

    /// Runs the manual's set-up and then `lines` in the project's directory.
    Result job(String lines) {
      System.out.println(Instant.now() + " job: " + lines);
      return sh("sh " + script(lines));
    }

    Path script(String lines) {
      try {
        var setUp = block(0);
        for (int host = 1; host <= 2; host++) {
          setUp = setUp.replace("m%d.example.com".formatted(host), lab.host(host).address());
        }
        return Files.writeString(
            Files.createTempFile(home, "job", ".sh"),
            """
            set -e; cd -P %1$s/project
            export HOME=%1$s TMPDIR=%1$s PATH=%1$s/skep:$PATH DOCKER_HOST=%2$s
            DEPLOY_KEY=$(cat ../key) HOST_KEYS=$(cat ../hosts)
            """
                    .formatted(home, engine())
                + setUp.replace(skipped, "")
                + lines);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    Result docker(int host, String line) {
      return sh(
          "PATH=$PWD/bin:$PATH DOCKER_HOST=ssh://skep-access@%s docker %s"
              .formatted(lab.host(host).address(), line));
    }

    /// Returns once the command has written to `file`.
    CompletableFuture<Result> background(String file, Supplier<Result> command) {
      var result = CompletableFuture.supplyAsync(command, Thread::startVirtualThread);
      Await.within(SOON, file + " has output", () -> home.resolve(file).toFile().length() > 0);
      assertThat(result).isNotDone();
      return result;
    }

    Result sh(String lines) {
      var result = Result.of(Operator.LIMIT, List.of("sh", "-ec", "cd " + home + "\n" + lines));
      System.out.printf(
          "%s $ %s%n%s%s[exit %d]%n",
          Instant.now(), lines, result.stdout(), result.stderr(), result.exit());
      return result;
    }
  }
}
