package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.ProjectSwarm.curl;

import java.io.IOException;
import java.io.UncheckedIOException;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Users with limited rights, on a machine that has only their key. The lines for CI are those of
/// the manual.
@Tag("slow")
final class TeamTest {
  private static final Path PAGE = Path.of("../docs/hosts/team.md");
  private static final String KEYS = "/var/lib/skep-access/.ssh/authorized_keys";
  private static final Duration SOON = Skep.SOON;

  @TempDir Path home;

  @Test
  void a_deploy_key_runs_the_example_through_a_change_of_leader_until_it_is_revoked()
      throws Exception {
    try (var swarm = ProjectSwarm.bootstrap(home)) {
      var lab = swarm.lab();
      var root = new Skep(lab);
      var ci = new Laptop(home, lab);
      ci.checkOutExample();
      var added =
          root.ok(
              1,
              "user",
              "add",
              "ci",
              "--key",
              ci.publicKey(),
              "--role=deploy",
              "--stack=guestbook,shop-pr-*",
              "--port=8081-8082",
              "--image=" + lab.registry() + "/library/");
      assertThat(added).contains("docker-node01 or docker-node02 or docker-node03");
      root.ok(1, "node", "drain", "docker-node01");

      ci.job(deployment()).ok();
      curl("-d", "text=hello", url(lab, 8081)).ok();
      assertThat(root.leader()).isEqualTo(1);
      lab.host(1).kill();
      ci.job(
              "sed -i s/first/second/ nginx.conf; sed -i 's/\"Guestbook\"/\"Good\"/' web/app.py\n"
                  + deployment())
          .ok();
      assertThat(curl("-i", url(lab, 8081)).ok())
          .contains("X-Guestbook: second", "<h1>Good", "<li>hello");

      ci.skipHost(1);
      ci.job("export PORT=8082 PR=7 PREVIEW_PASSWORD=preview\n" + block(2)).ok();
      assertThat(curl(url(lab, 8082)).ok()).contains("<h1>Good").doesNotContain("<li>hello");
      ci.job("export PORT=8082 PR=7\n" + block(3)).ok();
      assertThat(
              ci.job(
                      "skep run web echo ran; skep cp guestbook_proxy:/etc/passwd ../copy; cat ../copy")
                  .ok())
          .contains("ran", "root:");
      ci.docker(2, "service scale guestbook_web=3").ok();
      assertThat(ci.docker(2, "stack ls").ok()).contains("guestbook").doesNotContain("shop-pr");
      assertThat(
              ci.docker(2, "service update --mount-add type=bind,src=/,dst=/h guestbook_web")
                  .exit())
          .isNotZero();

      var open =
          List.of(
              ci.background("logs", () -> ci.job("skep logs -f db >../logs 2>&1")),
              ci.background(
                  "exec", () -> ci.job("skep exec proxy sh -c 'echo in; sleep 600' >../exec")),
              ci.background(
                  "docker", () -> ci.docker(2, "service logs -f guestbook_db >docker 2>&1")));
      root.ok(3, "user", "rm", "ci");
      for (var command : open) {
        command.get(Await.onThisMachine(SOON).toSeconds(), TimeUnit.SECONDS);
      }
      assertThat(open.get(0).get().exit()).isNotZero();
      assertThat(open.get(1).get().exit()).isNotZero();
      // Docker's client still has its multiplexed connection.
      assertThat(ci.docker(2, "service ls").stderr()).contains("this SSH key was removed");
      assertThat(ci.job("skep ps").stderr()).contains("removed or expired");
      assertThat(root.ok(2, "changes", "--format", "{{.User}} {{.Action}}"))
          .contains("ci create", "ci scale", "ci refused", "ci exec", "ci cp");
      System.out.println(Files.readString(home.resolve("logs")).lines().toList().getLast());

      lab.host(1).start();
      Operator.at(home).skep("bootstrap", "reset", "--confirm=skep").ok();
      assertThat(root.shell(3, "id skep-access || ls /var/lib/skep-access").exit()).isNotZero();
    }
  }

  @Test
  void the_account_follows_the_role_of_its_host_and_serves_every_interface() throws Exception {
    var skep = Skep.onNewHosts(3);
    try {
      skep.lab().hosts().parallelStream()
          .forEach(host -> skep.startDaemon(host.name().charAt(1) - '0'));
      skep.form("worker");
      var ann = new Laptop(home, skep.lab());
      Files.createDirectory(home.resolve("project"));
      skep.ok(
          1,
          "service",
          "create",
          "-d",
          "--name=shop_web",
          "--label=com.docker.stack.namespace=shop",
          skep.image("nginx"));
      assertThat(skep.shell(1, "id skep-access").exit()).isNotZero();
      System.out.println(
          skep.ok(
              1, "user", "add", "ann", "--key", ann.publicKey(), "--role=deploy", "--stack=shop"));
      assertThat(skep.shell(1, "find /var/lib/skep-access ! -user root -o -perm /022").ok())
          .isEmpty();
      assertThat(ann.docker(1, "service ls").ok()).contains("shop_web");
      assertThat(ann.docker(1, "ps").stderr()).contains("no Docker Engine");
      assertThat(ann.sh("bin/ssh skep-access@" + skep.host(1).address() + " id").stderr())
          .contains("has no shell");
      assertThat(skep.shell(2, "id skep-access").exit()).isNotZero();

      skep.ok(1, "node", "promote", "docker-node02");
      skep.join(3, "manager");
      for (int host : List.of(2, 3)) {
        Await.within(
            SOON,
            "h" + host + " has the key",
            () -> skep.shell(host, "test -s " + KEYS).exit() == 0);
      }
      // More connections at once than sshd allows sessions on one login.
      var forwarded =
          ann.job(
              """
              skep service wait shop_web
              skep forward shop_web 18097:80 & forward=$!
              trap 'kill $forward' EXIT
              curl -s --retry 60 --retry-connrefused --retry-delay 1 --noproxy '*' 127.0.0.1:18097
              python3 -c '
              import socket
              held = [socket.create_connection(("127.0.0.1", 18097), 60) for _ in range(14)]
              for s in held:
                  s.sendall(b"GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n"); print(s.recv(15))
              '
              """);
      assertThat(forwarded.ok().lines().filter(line -> line.contains("200 OK"))).hasSize(14);
      try (var terminal = Tmux.open(120, 40, Map.of())) {
        terminal.type("sh " + ann.script("skep"));
        terminal.press("Enter");
        terminal.await(SOON, "You are ann: role deploy, stack shop.");
        terminal.type("dash");
        terminal.press("Enter");
        System.out.println(terminal.await(SOON, "shop_web"));
      }

      skep.shell(2, "mount --bind /dev/null \"$(command -v perl)\"").ok();
      assertThat(ann.docker(2, "node ls").ok()).contains("docker-node03");
      skep.shell(2, "echo AllowUsers root >>/etc/ssh/sshd_config").ok();
      assertThat(skep.run(1, "doctor").stdout())
          .contains("on docker-node02: in /etc/ssh/sshd_config, add skep-access to AllowUsers");

      skep.ok(1, "node", "demote", "docker-node02");
      Await.within(SOON, "h2 has no keys", () -> skep.shell(2, "test -s " + KEYS).exit() != 0);
      assertThat(ann.docker(2, "node ls").exit()).isNotZero();
      skep.ok(2, "swarm", "leave", "--force");
      Await.within(SOON, "h2 has no account", () -> skep.shell(2, "id skep-access").exit() != 0);
      assertThat(skep.ok(1, "changes", "--format", "{{.User}} {{.Action}}"))
          .contains("ann forward")
          .doesNotContain("refused");
    } catch (AssertionError e) {
      System.out.println(skep.shell(1, "tail -n 30 /var/log/skep.log").stdout());
      throw e;
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private static String url(Lab lab, int port) {
    return "http://%s:%d/".formatted(lab.host(2).address(), port);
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
          "#!/bin/sh\nexec %s \"$@\"\n".formatted(String.join(" ", Skep.launch(Skep.jar()))));
      var addresses = lab.hosts().stream().map(Host::address).collect(Collectors.joining(" "));
      sh("chmod +x bin/ssh skep/skep; ssh-keygen -q -t ed25519 -N '' -f key; ssh-keyscan -T 30 -t ed25519 %s >hosts"
              .formatted(addresses))
          .ok();
    }

    String publicKey() throws IOException {
      return Files.readString(home.resolve("key.pub")).strip();
    }

    /// With the lab's registry in place of Docker Hub, and a variable for its port.
    void checkOutExample() {
      Result.of(Operator.LIMIT, List.of("./example-images", engine(), lab.registry())).ok();
      sh("""
         cp -r %s guestbook; ln -s guestbook project; cd guestbook
         sed -Ei 's#(image:|FROM) #&%s/library/#; s/8081:/${PORT:-8081}:/' compose.yaml web/Dockerfile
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
