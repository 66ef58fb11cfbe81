package skep.lab;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/// A small stack made from a seed, and the changes that it goes through. Not thread-safe.
final class GeneratedStack {
  enum Step {
    UPDATE,
    MOVE_TAG,
    SCALE,
    REMOVE_AND_DEPLOY,
    RESTART_ENGINE
  }

  private static final List<String> SERVICES = List.of("api", "db", "web");

  private final Random random;
  private final String name;
  private final String image;
  private final TreeMap<String, Integer> replicas = new TreeMap<>();
  private final TreeMap<String, String> keys = new TreeMap<>();
  private final TreeMap<String, Integer> revisions = new TreeMap<>();
  private final boolean isBackInternal;
  private int version = 1;

  /// @param image whose tag the test moves between versions 1 and 2
  GeneratedStack(long seed, String image) {
    // Neighbouring seeds give `Random` almost the same first numbers.
    this.random = new Random(new Random(seed).nextLong());
    this.name = "s" + seed;
    this.image = image;
    this.isBackInternal = random.nextBoolean();
    for (var service : SERVICES) {
      replicas.put(service, 1 + random.nextInt(2));
      generate(service);
    }
  }

  String name() {
    return name;
  }

  /// The version that the image's tag must name.
  int version() {
    return version;
  }

  int replicas(String service) {
    return replicas.getOrDefault(service, 0);
  }

  /// Each kind of change once, in the order that the seed chooses.
  List<Step> steps() {
    var steps = new ArrayList<>(List.of(Step.values()));
    Collections.shuffle(steps, random);
    return steps;
  }

  void apply(Step step) {
    var service = SERVICES.get(random.nextInt(SERVICES.size()));
    switch (step) {
      case UPDATE, REMOVE_AND_DEPLOY -> generate(service);
      case MOVE_TAG -> version = 3 - version;
      case SCALE -> replicas.compute(service, (_, count) -> count == null ? 1 : count % 3 + 1);
      case RESTART_ENGINE -> {}
    }
  }

  /// The tasks that must run, each as `SERVICE REVISION VERSION`, sorted.
  List<String> tasks() {
    var tasks = new ArrayList<String>();
    replicas.forEach((service, count) ->
        tasks.addAll(
            Collections.nCopies(
                count, "%s %d %d".formatted(service, revisions.get(service), version))));
    return tasks;
  }

  /// The names that every task looks up, whether or not they should exist for it.
  List<String> names() {
    var names = new ArrayList<>(List.of("outside.test"));
    for (var service : SERVICES) {
      names.addAll(
          List.of(
              service,
              name + "_" + service,
              "tasks." + service,
              service + "-alias",
              service + "-host"));
    }
    return names;
  }

  /// The Compose file. Its services have the label `skep.scratch`, without which skep would refuse
  /// to scale those that have a volume. Docker's file differs from skep's in two settings:
  ///
  /// - Docker's virtual addresses need IPVS in the kernel, so its services use `dnsrr`.
  /// - A stopping Engine does not wait until it has removed its tasks' containers. Docker later
  ///   reports a task whose container is gone as failed, but one whose container is left with exit
  ///   code 0 as complete, and `on-failure` never replaces that task. So Docker's services restart
  ///   on any exit, while skep must replace the interrupted tasks under `on-failure`.
  String file(boolean isForSkep) {
    var text = new StringBuilder("version: '3.8'\nservices:\n");
    for (var service : SERVICES) {
      text.append(
          """
            %1$s:
              image: %2$s
              command: [sh, -c, 'echo %1$s >/tmp/index.html; trap "exit 0" TERM; httpd -h /tmp; sleep 9999 & wait']
              deploy:
                replicas: %3$d
                labels: {skep.scratch: 'true'}
                endpoint_mode: %4$s
                update_config: {parallelism: 0, monitor: 1ms}
                restart_policy: {condition: %5$s, delay: 1s}
          """
              .formatted(
                  service,
                  image,
                  replicas.get(service),
                  isForSkep ? "vip" : "dnsrr",
                  isForSkep ? "on-failure" : "any"));
      text.append(keys.get(service));
    }
    return text.append(
            """
            networks: {front: {}, back: {internal: %s}}
            volumes: {api: {}, db: {}, web: {}}
            configs: {config: {file: content}}
            secrets: {secret: {file: content}}
            """
                .formatted(isBackInternal))
        .toString();
  }

  private void generate(String service) {
    int revision = revisions.merge(service, 1, Integer::sum);
    var alias = pick("{}", "{aliases: [%s-alias]}".formatted(service));
    var lines =
        List.of(
            "environment: {SERVICE: %s, REVISION: '%d', TEXT: %s}"
                .formatted(
                    service, revision, pick("''", "'a b=c'", "'$$x'", "'{{.Service.Name}}'")),
            "networks: "
                + pick(
                        "{front: %s}",
                        "{back: %s}", "{front: %s, back: {}}", "{front: {}, back: %s}")
                    .formatted(alias),
            pick("", "hostname: %s-host".formatted(service)),
            pick(
                "",
                "volumes: ['%s:/m/data']".formatted(service),
                "volumes: ['%s:/m/data:ro']".formatted(service),
                "volumes: [{type: tmpfs, target: /m/tmp, tmpfs: {size: 1048576}}]"),
            pick("", "configs: [{source: config, target: /m/config, mode: 0440, uid: '7'}]"),
            pick("", "secrets: [secret]"),
            pick("", "", "dns_search: [example.test]"),
            pick("", "", "extra_hosts: ['outside.test:127.0.0.1']"),
            pick("", "", "healthcheck: {test: 'wget -qO- localhost', interval: 1s}"));
    var text = new StringBuilder();
    lines.stream()
        .filter(line -> !line.isEmpty())
        .forEach(line -> text.append("    " + line + "\n"));
    keys.put(service, text.toString());
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
