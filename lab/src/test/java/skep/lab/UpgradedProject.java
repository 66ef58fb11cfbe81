package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A project that a release deploys with `up` on h1, in a swarm whose tasks run on h1 and h2.
///
/// @param address what precedes the published port in its file
record UpgradedProject(BareHosts hosts, Release release, String address) {
  private static final String FILE =
      """
      x-base: &base {image: IMAGE}
      services:
        db:
          <<: *base
          restart: always
          volumes: ["data:/data", /anonymous, "./state:/state"]
          healthcheck: {test: wget -qO- localhost, interval: 2s}
          secrets: [key]
          mem_reservation: 8m
        migrate:
          <<: *base
          command: [sh, -c, "echo ran >>/data/runs"]
          volumes: ["data:/data"]
          depends_on: {db: {condition: service_healthy}}
        web:
          <<: *base
          environment: {RELEASE: "${RELEASE:-1}"}
          ports: ["ADDRESS${PORT}:80"]
          volumes: ["./conf:/conf:ro"]
          configs: [site]
          links: ["db:database"]
          depends_on: {migrate: {condition: service_completed_successfully}}
        worker:
          <<: *base
          volumes: ["media:/media"]
          deploy: {replicas: 2}
        backup:
          <<: *base
          volumes_from: ["db:ro"]
      secrets: {key: {file: key}}
      configs: {site: {file: conf/site}}
      volumes: {data: {}, media: {}}
      """;

  private static final String OTHER_FILES =
      "mkdir conf state; echo site >conf/site; : >conf/.DS_Store; echo key >key; chmod 400 key";

  String name() {
    return "shop" + release.level();
  }

  /// Deploys it with the release, which must run on h1 and lead.
  void deploy() {
    var file = FILE.replace("IMAGE", hosts.lab().image("nginx")).replace("ADDRESS", address);
    hosts.sh(1, "mkdir /srv/" + name());
    run("cat >compose.yaml <<'END'\n" + file + "END\n" + OTHER_FILES).ok();
    run("skep up").ok();
  }

  /// This build's client deploys and updates a copy, while the release leads.
  void deployCopyWithNewClient() {
    var copy = "early" + release.level();
    var up = "PORT=%d %s up -p %s".formatted(port() + 1000, client(Skep.jar()), copy);
    var deployed = run(up);
    assertThat(deployed.ok()).contains(":" + (port() + 1000));
    assertThat(deployed.stderr()).doesNotContain("warning");
    var updated = run("RELEASE=2 " + up);
    assertThat(updated.ok() + updated.stderr()).contains("RELEASE").doesNotContain("no restart");
    awaitOneTask(copy + "_web");
  }

  /// Runs the first `up` after the upgrade, and returns its output.
  String upUnchanged() {
    var output = run("skep up").ok();
    assertThat(output).contains(":" + port());
    assertThat(run("skep up --dry-run").ok()).contains(name() + " is up to date");
    return output;
  }

  /// How often the one-shot has run.
  long migrations() {
    return inside("db", "cat /data/runs").lines().count();
  }

  /// Restarts one service and updates another.
  void change() {
    var hostname = inside("db", "hostname");
    run("skep restart " + name() + "_db").ok();
    assertThat(inside("db", "hostname")).isEqualTo(hostname);
    run("RELEASE=2 skep up").ok();
    assertThat(inside("web", "echo $RELEASE; cat /site; wget -qO- database"))
        .startsWith("2\nsite\nthis is");
  }

  /// The upgraded leader judges the deployment of the release's client.
  void changeWithOldClient() {
    run("RELEASE=3 " + client(release.jar()) + " up").ok();

    assertThat(inside("web", "echo $RELEASE")).isEqualTo("3");
    assertThat(run("skep stack wait " + name()).ok()).contains("succeeded in ");
  }

  /// The number of tasks of `worker` on h1 and on h2.
  List<Integer> workers() {
    var skep = new Skep(hosts.lab());
    return List.of(skep.running(name() + "_worker", 1), skep.running(name() + "_worker", 2));
  }

  private int port() {
    return 8000 + release.level();
  }

  /// Installs a second skep on h1, and returns its command.
  private String client(Path jar) {
    hosts.host(1).install(jar, "/srv/client/skep.jar");
    hosts.host(1).install(Skep.launcherOf(jar), "/srv/client/skep");
    return "SKEP_JAR=/srv/client/skep.jar /srv/client/skep";
  }

  /// `up` returns when the new task serves, and the old one stops after that.
  private void awaitOneTask(String service) {
    var skep = new Skep(hosts.lab());
    Await.within(Skep.SOON, service + " has one task", () -> skep.running(service, 1, 2) == 1);
  }

  private String inside(String service, String script) {
    var skep = new Skep(hosts.lab());
    var name = name() + "_" + service;
    awaitOneTask(name);
    int number = skep.running(name, 1) == 1 ? 1 : 2;
    var container = skep.containers(number, name).getFirst();
    return hosts.host(number).exec("docker", "exec", container, "sh", "-c", script).ok();
  }

  private Result run(String script) {
    var setUp = "cd /srv/%s; export PORT=%d\n".formatted(name(), port());
    return hosts.host(1).exec(Duration.ofMinutes(3), "sh", "-ec", setUp + script);
  }
}
