package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The README's commands with the packaged program, on hosts like rented servers (`lab up
/// --rough`). Only addresses and the login are replaced: the lab's registry stands in for Docker
/// Hub, and pebble for Let's Encrypt. No command may warn.
///
/// All hosts have cgroup v2. The operator builds with BuildKit. The third server has the classic
/// image store, so images also cross to it from the containerd store.
@Tag("lab")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before the first step
final class RoughHostsTest {
  private static final Duration SOON = Duration.ofMinutes(2);

  private static final Pattern WARNING = Pattern.compile("(?i)\\bwarn(ings?)?\\b");

  private final List<String> warnings = new ArrayList<>();
  @AutoClose private Lab lab;
  @AutoClose private HttpsReceiver receiver;

  @AutoClose("disconnect")
  private Operator operator;

  private Path home;

  @BeforeAll
  void rent_hosts(@TempDir Path directory) throws Exception {
    home = directory;
    lab = Lab.recreate(4, "--rough", "--containerd-store", "h1,h2,h4");
    assertThat(lab.hosts())
        .extracting(Host::engine)
        .allMatch(Host.Engine::usesCgroup2WithSystemd)
        .extracting(Host.Engine::isNew)
        .containsExactly(true, true, false, true);
    operator = Operator.at(home);
    receiver = HttpsReceiver.start(lab);
    BuildKit.installFor(home);
  }

  @AfterEach
  void no_command_has_warned() {
    assertThat(warnings).isEmpty();
  }

  @Test
  @Order(1)
  void the_example_is_deployed_and_gets_https_and_notices() throws IOException {
    prepareExample();
    bootstrap();
    deployApplication();
    var unprotected = type(inProject() + "skep status");
    assertThat(unprotected.exit()).isEqualTo(10);
    assertThat(unprotected.stdout()).contains("skep backup --setup", "--webhook");

    getCertificateAndNotice();
  }

  /// Up to here, the CA's address is the only setting that is typed and not in the README. The S3
  /// server ends with its host. The later steps also work without this one.
  @Test
  @Order(2)
  @Tag("slow")
  void the_readme_alone_leads_to_a_status_without_gaps() throws IOException {
    var start = Readme.block("## Start", "sh");
    var notices = Readme.block("## HTTPS and notices", "sh");
    var backups = Readme.block("## Backups", "sh");
    int installation = 1;
    assertThat(installation + start.size() + notices.size() + backups.size())
        .isLessThanOrEqualTo(14);

    lab.host(4).exec("ufw", "allow", "8333/tcp").ok();
    var s3 = S3Server.start(lab.host(4));
    var inProject = inProject();
    s3.awaitReady();
    setUpBackups(inProject + backups.getFirst(), s3);
    type(inProject + backups.get(1)).ok();

    assertThat(type(inProject + backups.get(2)).ok())
        .contains("https://app.example.com", "verified")
        .doesNotContain("GAP", "$ skep");
    Await.within(
        SOON,
        "the first standby copy is whole",
        () -> type(inProject + backups.get(2)).ok().matches("(?s).*standby \\d+[sm].*"));
  }

  @Test
  @Order(3)
  void the_other_commands_of_the_readme_work() throws IOException {
    // This comes first, while no refresh of the standby copy is due to freeze the database.
    backUpDatabase();
    changeAndRollBack();
    runFirstService();
    readTenMegabytesFromAnotherNode();
    assertNothingReadableCrosses();
    assertThat(type("skep doctor").ok())
        .contains("full-size packets pass between nodes (6 tested)", "\n0 problems");

    for (var host : servers()) {
      assertThat(host.exec("ip", "route", "get", "10.0.1.50").ok()).contains("dev eth0");
      assertThat(host.exec("ufw", "status", "verbose").ok()).contains("deny (incoming)", "LIMIT");
      assertThat(host.root().resolve("etc/needrestart/conf.d/skep.conf")).isNotEmptyFile();
    }
    assertEachManagerAnswers();
  }

  /// Answers the questions on a terminal.
  private void setUpBackups(String line, S3Server s3) {
    var answers = new LinkedHashMap<String, String>();
    answers.put("Repository (", "s3:" + s3.url() + "/backups");
    answers.put("access key ID:", S3Server.KEY_ID);
    answers.put("secret access key:", S3Server.KEY);
    answers.put("Password of the repository:", BackupSwarm.PASSWORD);
    answers.put("Again:", BackupSwarm.PASSWORD);
    try (var terminal = Tmux.open(120, 36, environment())) {
      terminal.type("PATH=~/.local/bin:$PATH; cd; " + line + "; echo exit=$?.");
      terminal.press("Enter");
      answers.forEach((question, answer) -> {
        terminal.await(SOON, question);
        terminal.type(answer);
        terminal.press("Enter");
      });
      Await.within(
          Operator.LIMIT, "the setup ends", () -> terminal.screen().matches("(?s).*exit=\\d.*"));
      System.out.println(terminal.screen());
      assertThat(terminal.screen())
          .contains("exit=0.")
          .doesNotContain(S3Server.KEY, BackupSwarm.PASSWORD, "warning");
    }
  }

  private void assertEachManagerAnswers() {
    for (var host : servers()) {
      var nodes = host.ssh("sudo skep node ls --format {{.Status}}");
      assertThat(nodes).as(host.name()).isEqualTo(new Result(0, "Ready\n".repeat(3), ""));
    }
  }

  /// Before the bootstrap, so that `skep up` follows that at once.
  private void prepareExample() {
    var images = List.of("./example-images", laptopEngine(), lab.registry());
    Result.of(Operator.LIMIT, images).ok();
    type("cp -r " + Path.of("../examples").toAbsolutePath() + " .").ok();
  }

  private void bootstrap() throws IOException {
    assertThat(lab.host(1).exec("sh", "-c", "command -v java ping").stdout()).isEmpty();
    type(Skep.program() + " install --prefix ~/.local").ok();
    var apply = Readme.block("## Start", "sh").getFirst();
    // Later commands have to remember this file.
    var options = " --yes --ssh-config " + operator.sshConfig();

    var closed = type(apply.replace(" --open-firewall", "") + options);
    assertThat(closed.exit()).isNotZero();
    assertThat(closed.stdout() + closed.stderr()).contains("ufw allow", "--open-firewall");

    assertThat(type(apply + options).ok())
        .contains(
            "private address " + lab.host(1).address(),
            "sixth SSH connection",
            "quorum 3/3, tolerates 1, 3 of 3 nodes ready");
  }

  private void runFirstService() throws IOException {
    assertThat(typeAll(Readme.block("## A first service", "sh"))).contains("index page");
    assertThat(type("skep service ls").ok()).contains("5/5", "nginx:1.27");
  }

  /// Returns the README's `cd`, as the beginning of a line.
  private static String inProject() throws IOException {
    return Readme.block("## Start", "sh").get(1) + "; ";
  }

  private String up() throws IOException {
    var start = Readme.block("## Start", "sh");
    return type(String.join("; ", start.subList(1, start.size()))).ok();
  }

  private String url() {
    return "http://" + lab.host(1).publicAddress() + ":8081";
  }

  private void deployApplication() throws IOException {
    assertThat(up().lines().toList().getLast()).isEqualTo(url());
    BuildKit.assertHasBuiltOn(lab.host(4));
    assertEachManagerAnswers();
    type("curl -d text=hello " + url()).ok();
    for (var host : servers()) {
      assertThat(type("curl -i http://" + host.publicAddress() + ":8081").ok())
          .contains("X-Guestbook: first", "<h1>Guestbook", "<li>hello");
    }
  }

  /// The example keeps its rows throughout.
  private void changeAndRollBack() throws IOException {
    BuildKit.keepImage(lab.host(4), "guestbook-web");
    type("cd examples/guestbook; sed -i s/first/second/ nginx.conf").ok();
    type("cd examples/guestbook; sed -i 's/\"Guestbook\"/\"Changed\"/' web/app.py").ok();
    assertThat(up()).doesNotContainPattern("update +service +guestbook_db");
    assertThat(type("curl -i " + url()).ok())
        .contains("X-Guestbook: second", "<h1>Changed", "<li>hello");

    type("skep service rollback guestbook_web && skep service rollback guestbook_proxy").ok();
    assertThat(type("curl -i " + url()).ok())
        .contains("X-Guestbook: first", "<h1>Guestbook", "<li>hello");
    assertThat(type("curl http://" + lab.registry() + "/v2/_catalog").ok())
        .doesNotContain("guestbook");
  }

  /// A backup freezes the database through the cgroup that systemd made for it, and thaws it again.
  private void backUpDatabase() {
    var node = type("skep service ps --format '{{.Node}}' guestbook_db").ok();
    var host = lab.host(Integer.parseInt(node.replace("docker-node", "")));
    var container =
        host.exec(
                "docker",
                "ps",
                "-q",
                "--no-trunc",
                "-f",
                "label=com.docker.swarm.service.name=guestbook_db")
            .ok();
    var events = "/sys/fs/cgroup/system.slice/docker-" + container + ".scope/cgroup.events";
    var watch =
        "until grep -qx 'frozen 1' %s; do sleep 0.01; done; touch /run/was-frozen"
            .formatted(events);
    host.exec("setsid", "-f", "sh", "-c", watch).ok();

    // The watcher can miss a short freeze.
    Await.within(
        SOON,
        "a backup freezes the database",
        () -> {
          type("rm -f db.tar; skep volume backup --max-pause 1m guestbook_data db.tar").ok();
          return host.exec("test", "-e", "/run/was-frozen").exit() == 0;
        });

    assertThat(host.exec("cat", events).ok()).contains("frozen 0");
    assertThat(type("tar -tf db.tar").ok()).contains("guestbook_data/PG_VERSION");
  }

  private List<Host> servers() {
    return lab.hosts().subList(0, 3);
  }

  /// The fourth host is not in the swarm: its Engine builds the operator's images.
  private String laptopEngine() {
    return "unix://" + lab.host(4).root().resolve("run/docker.sock");
  }

  private void readTenMegabytesFromAnotherNode() {
    var node = type("skep service ps --format '{{.Node}}' guestbook_db").ok();
    type("skep service create --name client -p 9999:9999/udp --network guestbook_default --constraint node.hostname!="
            + node
            + " --mount type=tmpfs,dst=/var/lib/postgresql/data postgres:15 sleep 3600")
        .ok();

    var query = "psql -h db -Atc \"select repeat(chr(120), 10000000)\" | wc -c";
    assertThat(type("skep exec client sh -c '" + query + "'").ok()).isEqualTo("10000001");
  }

  /// The same capture without encryption shows that it would find each text.
  private void assertNothingReadableCrosses() {
    var texts = List.of("a-cookie", "a-query", "to-a-network", "to-a-port");
    assertThat(sentBetweenServers()).doesNotContain(texts);
    type("skep swarm update --encrypt=false").ok();
    Await.within(
        SOON,
        "the texts are readable",
        () -> texts.stream().allMatch(sentBetweenServers()::contains));
    type("skep swarm update --encrypt").ok();
  }

  private String sentBetweenServers() {
    var node = type("skep service ps --format '{{.Node}}' client").ok();
    var client = lab.host(Integer.parseInt(node.replace("docker-node", "")));
    var addresses = String.join(" or ", servers().stream().map(Host::address).toList());
    var filter = "'src host (%1$s) and dst host (%1$s)'".formatted(addresses);
    var inClient =
        """
        id=$(docker ps -q -f name=client); pid=$(docker inspect -f '{{.State.Pid}}' $id)
        db=$(docker exec $id psql -h db -Atc "select host(inet_server_addr()) as \\"a-query\\"")
        nsenter -n -t $pid bash -c "echo to-a-network >/dev/udp/$db/9"
        """;
    var text = new StringBuilder();
    for (var host : servers()) {
      Runnable requests =
          () -> {
            client.exec("sh", "-ec", inClient).ok();
            type("curl -b a-cookie=1 --cacert %s --resolve app.example.com:443:%s https://app.example.com/"
                    .formatted(lab.tlsDirectory().resolve("issuer.pem"), host.publicAddress()))
                .ok();
            type("bash -c 'echo to-a-port >/dev/udp/%s/9999'".formatted(host.publicAddress())).ok();
          };
      text.append(PacketCapture.text(host, filter, requests));
    }
    return text.toString();
  }

  private void getCertificateAndNotice() throws IOException {
    type("skep swarm update --acme-url https://acme.test:14000/dir").ok();
    for (var line : Readme.block("## HTTPS and notices", "sh")) {
      type(line.replace("hooks.example.com", receiver.authority())).ok();
    }

    Await.within(SOON, "a notice arrives", () -> !receiver.bodies().isEmpty());
    for (var host : servers()) {
      var request =
          "curl --cacert %s --resolve app.example.com:443:%s https://app.example.com/"
              .formatted(lab.tlsDirectory().resolve("issuer.pem"), host.publicAddress());
      Await.within(
          SOON,
          host.name() + " serves the CA's certificate",
          () -> type(request).stdout().contains("<li>hello"));
    }
  }

  private String typeAll(List<String> lines) {
    var output = new StringBuilder();
    lines.forEach(line -> output.append(type(line).ok()));
    return output.toString();
  }

  /// Runs a line, and collects its warnings.
  private Result type(String line) {
    var result = inOperatorsShell(line);
    System.out.printf("$ %s%n%s%s", line, result.stdout(), result.stderr());
    (result.stdout() + "\n" + result.stderr())
        .lines()
        .filter(WARNING.asPredicate())
        .forEach(warning -> warnings.add(line + ": " + warning));
    return result;
  }

  /// The hosts' login and public addresses replace the README's.
  private Result inOperatorsShell(String line) {
    var script =
        "cd; curl() { command curl -fsS -m 10 --noproxy '*' \"$@\"; }; "
            + line.replace("root@", "ubuntu@");
    for (int number = 1; number <= 3; number++) {
      script = script.replace("192.0.2.1" + number, lab.host(number).publicAddress());
    }
    var command = new ArrayList<>(List.of("env"));
    environment().forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(List.of("sh", "-c", script));
    return Result.of(Operator.LIMIT, command);
  }

  private Map<String, String> environment() {
    return Map.of(
        "HOME", home.toString(),
        "DOCKER_HOST", laptopEngine(),
        "JAVA_HOME", System.getProperty("java.home"),
        "PATH", home.resolve(".local/bin") + ":" + System.getenv("PATH"),
        "SKEP_CACHE", Path.of("target/aot").toAbsolutePath().toString());
  }
}
