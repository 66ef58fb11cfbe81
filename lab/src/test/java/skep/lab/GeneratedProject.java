package skep.lab;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A Compose project made from a seed, and the steps that it goes through: a database, a migration,
/// an application and a sidecar, which run the scripts of `project-probe`. Not thread-safe.
final class GeneratedProject {
  enum Step {
    FIRST_UP,
    UP_AGAIN,
    CHANGE_APP,
    CHANGE_DB,
    FAIL,
    /// Follows each `FAIL`.
    REPAIR,
    RESTART,
    REBOOT,
    DOWN_AND_UP
  }

  /// What every container looks up, whether or not it should exist for it.
  static final String NAMES = "db app side db-alias app-alias app-host db-link";

  /// Makes the project's files in the current directory.
  static final String FILES =
      """
      mkdir conf data; echo conf >conf/file; echo seed >data/file; echo one >one; : >empty
      echo key >key; chown 1000:1000 data key; chmod 400 key; chmod 750 conf; chown 0:1000 conf
      """;

  private final Random random;
  private final long seed;
  private final String image;
  private final TreeMap<String, String> services = new TreeMap<>();
  private final boolean migratesAfterHealth;
  private final boolean appAwaitsHealth;
  private final int replicas;
  private int release = 1;
  private int dbRevision = 1;

  /// @param image with busybox
  GeneratedProject(long seed, String image) {
    // Neighbouring seeds give `Random` almost the same first numbers.
    this.random = new Random(new Random(seed).nextLong());
    this.seed = seed;
    this.image = image;
    this.migratesAfterHealth = random.nextBoolean();
    this.appAwaitsHealth = random.nextBoolean();
    this.replicas = random.nextInt(3) == 0 ? 2 : 1;
    services.put("db", db());
    services.put("migrate", migrate(false));
    services.put("app", app());
    services.put("side", side());
  }

  String name() {
    return "p" + seed;
  }

  /// Several replicas cannot publish one port under Compose.
  boolean publishes() {
    return replicas == 1;
  }

  int port() {
    return 8000 + (int) (seed % 1000);
  }

  /// The services of the containers that must run, sorted.
  List<String> containers() {
    return Stream.concat(Collections.nCopies(replicas, "app").stream(), Stream.of("db", "side"))
        .toList();
  }

  /// The revision of the application that must run after a step.
  int serving(Step step) {
    return step == Step.FAIL ? release - 1 : release;
  }

  /// The first `up`, an `up` without a change, and `count` of the six other kinds of step.
  List<Step> steps(int count) {
    var all =
        new ArrayList<>(
            List.of(
                Step.CHANGE_APP,
                Step.CHANGE_DB,
                Step.FAIL,
                Step.RESTART,
                Step.REBOOT,
                Step.DOWN_AND_UP));
    Collections.shuffle(all, random);
    var steps = new ArrayList<>(all.subList(0, count));
    steps.add(random.nextInt(count + 1), Step.UP_AGAIN);
    if (steps.contains(Step.FAIL)) {
      steps.add(steps.indexOf(Step.FAIL) + 1, Step.REPAIR);
    }
    steps.addFirst(Step.FIRST_UP);
    return steps;
  }

  void apply(Step step) {
    switch (step) {
      case CHANGE_APP, FAIL, REPAIR -> {
        release++;
        services.put("migrate", migrate(step == Step.FAIL));
        services.put("app", app());
      }
      case CHANGE_DB -> {
        dbRevision++;
        services.put("db", db());
      }
      case FIRST_UP, UP_AGAIN, RESTART, REBOOT, DOWN_AND_UP -> {}
    }
  }

  String file() {
    return "services:\n"
        + String.join("", services.values())
        + """
        networks: {back: {}}
        volumes: {data: {}, shared: {}}
        configs: {config: {file: one}}
        secrets: {key: {file: key}, empty: {file: empty}}
        """;
  }

  /// If the migration does not await its health, it becomes healthy only through the migration. If
  /// nobody does, it is unhealthy first.
  private String db() {
    return service(
        "db",
        "REVISION: '%d', BINDS: 'yes'".formatted(dbRevision),
        List.of("data:/data"),
        "healthcheck: {test: 'test -f /dev/shm/ready%s', interval: 1s, retries: %d}"
            .formatted(
                migratesAfterHealth ? "" : " -a -f /data/setup",
                migratesAfterHealth || appAwaitsHealth ? 90 : 1),
        "networks: {default: %s, back: {}}".formatted(pick("{}", "{aliases: [db-alias]}")),
        "restart: " + pick("always", "unless-stopped"),
        pick("", "container_name: %s-db".formatted(name())));
  }

  private String migrate(boolean fails) {
    return service(
        "migrate",
        "REVISION: '%d', FAILS: '%s'".formatted(release, fails ? "yes" : ""),
        List.of(),
        migratesAfterHealth ? "depends_on: {db: {condition: service_healthy}}" : "depends_on: [db]",
        pick("", "restart: 'no'"));
  }

  private String app() {
    return service(
        "app",
        "REVISION: '%d', AWAITS: '%s', BINDS: '%s'"
            .formatted(
                release,
                appAwaitsHealth ? "migrated ready" : "migrated",
                replicas == 1 ? "yes" : ""),
        mounts(),
        "depends_on: {migrate: {condition: service_completed_successfully}%s}"
            .formatted(
                appAwaitsHealth
                    ? ", db: {condition: service_healthy, restart: %b}"
                        .formatted(random.nextBoolean())
                    : ""),
        "networks: " + pick("[default]", "[back]", "{default: {aliases: [app-alias]}, back: {}}"),
        "restart: " + pick("always", "unless-stopped"),
        publishes() ? "ports: ['%d:8080']".formatted(port()) : "deploy: {replicas: 2}",
        pick("", "", "hostname: app-host"),
        pick("", "user: '1000:1000'"),
        pick("", "secrets: [key]", "secrets: [key, empty]"),
        pick("", "configs: [{source: config, target: /m/config}]"),
        pick("", "", "tmpfs: [/scratch]"));
  }

  private String side() {
    return service(
        "side",
        "REVISION: '1'",
        mounts(),
        "restart: always",
        pick(
            "links: ['db:db-link']",
            "volumes_from: ['db%s']".formatted(pick("", ":ro")),
            replicas == 1 ? "network_mode: 'service:app'" : "networks: [back]"));
  }

  private List<String> mounts() {
    return Stream.of(
            "./conf:/m/conf:ro", "./one:/m/one:ro", "./data:/m/dir", "shared:/m/shared", "/m/anon")
        .filter(_ -> random.nextInt(5) < 2)
        .toList();
  }

  private String service(String name, String variables, List<String> mounts, String... lines) {
    var volumes = Stream.concat(Stream.of("./probe:/probe:ro"), mounts.stream());
    return Stream.concat(
            Stream.of(
                "image: " + image,
                "command: [/probe/run]",
                "environment: {SERVICE: %s, %s}".formatted(name, variables),
                "volumes: " + volumes.collect(Collectors.joining("', '", "['", "']"))),
            Stream.of(lines))
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining("\n    ", "  " + name + ":\n    ", "\n"));
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
