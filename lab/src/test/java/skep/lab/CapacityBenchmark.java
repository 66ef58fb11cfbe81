package skep.lab;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Large swarms on three real managers. Run by `lab/capacity-bench`; lab/README.md says what the
/// parts do. Ends with an exception when the swarm does not hold.
public final class CapacityBenchmark {
  private static final int AGENTS = 100;
  private static final int REPLICAS = 10;
  private static final int PENDING_TASKS = 10_000;
  private static final List<Integer> MANAGERS = List.of(1, 2, 3);
  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final String SKEP = "run/skep/skep.sock";
  private static final String DOCKER = "run/docker.sock";

  /// Longer than any time after which a new leader calls a node down.
  private static final Duration OBSERVATION = Duration.ofSeconds(35);

  private static final String ENVIRONMENT =
      IntStream.range(0, 40)
          .mapToObj(i -> "\"VARIABLE_%02d=%s\"".formatted(i, "v".repeat(38)))
          .collect(joining(","));

  /// Starts the daemon in a cgroup of 1 GB, below the one that the lab removes.
  private static final String SMALL_DAEMON =
      """
      set -e
      parent=$(sed -n 's/.*"cgroup-parent": *"\\([^"]*\\)".*/\\1/p' /etc/docker/daemon.json)
      group=/sys/fs/cgroup/memory$parent/small limit=memory.limit_in_bytes
      if [ -e /sys/fs/cgroup/cgroup.procs ]; then
        group=/sys/fs/cgroup$parent-small limit=memory.max
        echo +memory >"${group%/*}/cgroup.subtree_control"
      fi
      mkdir -p "$group"
      echo 1000000000 >"$group/$limit"
      echo $$ >"$group/cgroup.procs"
      setsid skep daemon >>/var/log/skep.log 2>&1 </dev/null &
      """;

  private final Skep skep = Skep.onFreshHosts(3, "--disk", "1G");
  private final String image = skep.image("nginx");
  private final List<Path> roots = MANAGERS.stream().map(host -> skep.host(host).root()).toList();
  private final boolean isSmall;

  private CapacityBenchmark(boolean isSmall) {
    this.isSmall = isSmall;
  }

  /// @param words `failover [TASKS]`, `stats [TASKS]`, `small`, `compare` or `creates [ROUNDS]`
  public static void main(String[] words) throws Exception {
    switch (words[0]) {
      case "failover", "stats" -> {
        var swarm = new CapacityBenchmark(false);
        swarm.withTasks(
            words.length > 1 ? Integer.parseInt(words[1]) : 20_000,
            words[0].equals("stats") ? swarm::stats : swarm::failover);
      }
      case "small" -> {
        var swarm = new CapacityBenchmark(true);
        swarm.withTasks(20_000, swarm::failover);
      }
      case "compare" -> {
        new CapacityBenchmark(false).pending("skep", SKEP);
        new CapacityBenchmark(false).pending("Swarm", DOCKER);
      }
      case "creates" -> creates(words.length > 1 ? Integer.parseInt(words[1]) : 5);
      default ->
          throw new IllegalArgumentException(
              "unknown part " + words[0] + " (valid: failover, stats, small, compare, creates)");
    }
  }

  /// What is done to a swarm whose tasks all run.
  private interface Trial {
    void run(List<String> taskIds) throws InterruptedException;
  }

  private void withTasks(int wanted, Trial trial) throws Exception {
    if (isSmall) {
      for (int host : MANAGERS) {
        skep.stopDaemon(host);
        start(host);
      }
    }
    skep.form("manager", "manager");
    MANAGERS.forEach(
        host -> skep.ok(1, "node", "update", "--availability", "drain", "docker-node0" + host));
    var agents = agents();
    try {
      Await.within(TIMEOUT, "all nodes are ready", () -> readyNodes(1) == AGENTS + MANAGERS.size());
      long started = System.nanoTime();
      int tasks = create(SKEP, wanted, "");
      note("%d tasks created, s".formatted(tasks), seconds(started));
      if (isSmall == (tasks == wanted)) {
        throw new IllegalStateException("the swarm took %d of %d tasks".formatted(tasks, wanted));
      }
      Await.within(
          TIMEOUT,
          "all tasks run",
          () -> {
            LockSupport.parkNanos(1_000_000_000);
            return running(1) == tasks;
          });
      note("all running, s", seconds(started));
      System.out.println(skep.ok(1, "swarm", "status"));
      var ids = taskIds(1);
      noteMemory("running");
      trial.run(ids);
      System.out.println(skep.ok(1, "swarm", "status"));
      System.out.println("No agent was down, and no task was replaced.");
    } finally {
      agents.destroyForcibly();
      MANAGERS.forEach(host ->
          System.err.println(
              skep.shell(
                      host,
                      "grep -E 'WARN|ERROR|SEVERE|leading|is down' /var/log/skep.log | tail -n 25")
                  .stdout()));
    }
  }

  private void failover(List<String> ids) throws InterruptedException {
    int leader = skep.leader();
    int survivor = leader % MANAGERS.size() + 1;
    skep.killDaemon(leader);
    long started = System.nanoTime();
    Await.within(
        TIMEOUT,
        "a write succeeds",
        () -> skep.run(survivor, "node", "update", "--label-add", "a=b", "agent1").exit() == 0);
    note("leader killed: next `node update` done, s", seconds(started));
    Thread.sleep(OBSERVATION);
    start(leader);
    Await.within(
        TIMEOUT, "all nodes are ready", () -> readyNodes(survivor) == AGENTS + MANAGERS.size());
    check(survivor, ids);

    MANAGERS.forEach(skep::killDaemon);
    started = System.nanoTime();
    MANAGERS.parallelStream().forEach(this::start);
    Await.within(
        TIMEOUT,
        "the swarm is healthy",
        () -> skep.run(1, "swarm", "status").stdout().contains("HEALTHY"));
    note("all managers killed: healthy again, s", seconds(started));
    Thread.sleep(OBSERVATION);
    for (int host : MANAGERS) {
      check(host, ids);
    }
    noteMemory("restarted");
  }

  /// Three clients query the leader's recorded numbers without a pause for three minutes.
  private void stats(List<String> ids) {
    int leader = skep.leader();
    var term = term(leader);
    long started = System.nanoTime();
    var size = "cat /var/lib/skep/stats/* 2>/dev/null | wc -c";
    long before = Long.parseLong(skep.shell(leader, size).ok());
    var longest = new AtomicLong();
    Consumer<String> client =
        query -> {
          while (seconds(started) < 180) {
            long asked = System.nanoTime();
            var response = send(leader, SKEP, UnixHttp.Request.get("/skep/stats/" + query));
            if (response.status() != 200) {
              throw new IllegalStateException(query + ": " + response);
            }
            longest.accumulateAndGet(System.nanoTime() - asked, Math::max);
          }
        };
    Stream.of("history?since=0", "history?name=s1", "minute")
        .map(query ->
            CompletableFuture.runAsync(() -> client.accept(query), Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);
    double perMinute = (Long.parseLong(skep.shell(leader, size).ok()) - before) / 3.0;
    note("slowest query, s", longest.get() / 1e9);
    if (!term(leader).equals(term)) {
      throw new IllegalStateException("there was an election");
    }
    check(leader, ids);
    long at = Instant.now().minusSeconds(120).getEpochSecond();
    for (int host : MANAGERS) {
      var minute = get(host, SKEP, "/skep/stats/minute?at=" + at);
      if (!minute.contains("\"HasState\":true") || minute.contains("\"Partial\":true")) {
        throw new IllegalStateException("a minute is incomplete on h" + host);
      }
    }
    note("hours until 512 MiB are full", (512 << 20) / (60.0 * perMinute));
    noteMemory("queried");
    System.out.println("There was no election, and all managers have whole minutes.");
  }

  private String term(int host) {
    var status = get(host, SKEP, "/skep/status");
    return Pattern.compile("\"Term\":\\d+")
        .matcher(status)
        .results()
        .findFirst()
        .orElseThrow()
        .group();
  }

  private void start(int host) {
    if (isSmall) {
      skep.shell(host, SMALL_DAEMON).ok();
    } else {
      skep.launchDaemon(host);
    }
    Await.within(TIMEOUT, "the daemon answers", () -> skep.isAnswering(host));
  }

  private Process agents() throws IOException {
    var process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-Xmx2g",
                "-Xmn256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                Skep.jar() + ":" + Path.of("../cluster/target/test-classes"),
                "skep.cluster.node.SimulatedAgents",
                String.valueOf(AGENTS),
                skep.host(1).address() + ":2377",
                skep.ok(1, "swarm", "join-token", "-q", "worker"))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (process.inputReader().readLine() == null) {
      throw new IOException("the agents did not join");
    }
    return process;
  }

  /// Both the leaders' logs and the tasks would show a node that was called down.
  private void check(int host, List<String> ids) {
    for (int manager : MANAGERS) {
      var down = skep.shell(manager, "grep '(agent[0-9]*) is down' /var/log/skep.log").stdout();
      if (!down.isBlank()) {
        throw new IllegalStateException("agents were called down:\n" + down);
      }
    }
    if (readyNodes(host) != AGENTS + MANAGERS.size()
        || running(host) != ids.size()
        || !taskIds(host).equals(ids)) {
      throw new IllegalStateException("nodes or tasks have changed");
    }
  }

  /// The times of {@link #pending} as a table of medians. The lists are read in the last round.
  private static void creates(int rounds) {
    var created = new HashMap<String, List<Double>>();
    var listed = new HashMap<String, Double>();
    for (int round = 1; round <= rounds; round++) {
      for (var socket : List.of(SKEP, DOCKER)) {
        var swarm = new CapacityBenchmark(false);
        swarm.form(socket);
        double seconds = swarm.createPending(socket);
        note("round %d, %s: services created, s".formatted(round, socket), seconds);
        created.computeIfAbsent(socket, _ -> new ArrayList<>()).add(seconds);
        if (round == rounds) {
          swarm.awaitPending(socket);
          listed.put(socket, swarm.medianOfFiveGets(socket, "/tasks"));
        }
        swarm.leave(socket);
      }
    }
    System.out.println("| | Swarm mode | skep | ratio |\n|---|---:|---:|---:|");
    printRow(
        "1,000 services are created",
        socket -> SwarmBenchmark.median(created.getOrDefault(socket, List.of())));
    printRow("`GET /tasks` of 10,000", socket -> listed.getOrDefault(socket, Double.NaN));
  }

  private static void printRow(String what, ToDoubleFunction<String> secondsBySocket) {
    double theirs = secondsBySocket.applyAsDouble(DOCKER);
    double ours = secondsBySocket.applyAsDouble(SKEP);
    System.out.printf(
        Locale.ROOT, "| %s | %.2f s | %.2f s | %.2f |%n", what, theirs, ours, ours / theirs);
  }

  private void form(String socket) {
    if (socket.equals(SKEP)) {
      skep.formUnencrypted("manager", "manager");
      return;
    }
    var first = skep.host(1);
    first.exec("docker", "swarm", "init", "--advertise-addr", first.address()).ok();
    var token = first.exec("docker", "swarm", "join-token", "-q", "manager").ok();
    for (int host : MANAGERS.subList(1, MANAGERS.size())) {
      skep.host(host)
          .exec("docker", "swarm", "join", "--token", token, first.address() + ":2377")
          .ok();
    }
  }

  /// skep's swarm ends when the next benchmark takes the hosts.
  private void leave(String socket) {
    if (socket.equals(DOCKER)) {
      MANAGERS.forEach(
          host -> skep.host(host).exec(TIMEOUT, "docker", "swarm", "leave", "--force"));
    }
  }

  /// Tasks that no node can take, so that both programs hold the same without containers.
  ///
  /// @return seconds until all services were accepted
  private double createPending(String socket) {
    long started = System.nanoTime();
    create(socket, PENDING_TASKS, "\"node.labels.absent==true\"");
    return seconds(started);
  }

  private void awaitPending(String socket) {
    Await.within(
        TIMEOUT,
        "all tasks are pending",
        () -> count(get(1, socket, "/tasks"), "\"State\":\"pending\"") == PENDING_TASKS);
  }

  private double medianOfFiveGets(String socket, String path) {
    var times = new ArrayList<Double>();
    for (int round = 0; round < 5; round++) {
      long started = System.nanoTime();
      get(1, socket, path);
      times.add(seconds(started));
    }
    return SwarmBenchmark.median(times);
  }

  private void pending(String name, String socket) throws InterruptedException {
    if (socket.equals(SKEP)) {
      skep.startDaemon(1);
      Thread.sleep(OBSERVATION);
      note("skep: RSS of a daemon in no swarm, MB", memory(1, Skep.DAEMON, "VmRSS"));
    }
    form(socket);
    if (socket.equals(SKEP)) {
      Thread.sleep(OBSERVATION);
      note("skep: RSS of an idle leader, MB", memory(1, Skep.DAEMON, "VmRSS"));
    }
    long started = System.nanoTime();
    note(name + ": services created, s", createPending(socket));
    awaitPending(socket);
    note(name + ": all tasks pending, s", seconds(started));
    for (var path : List.of("/tasks", "/services?status=true")) {
      note("%s: GET %s, median of 5, s".formatted(name, path), medianOfFiveGets(socket, path));
    }
    Thread.sleep(OBSERVATION);
    var process = socket.equals(SKEP) ? Skep.DAEMON : "$(pgrep -x dockerd)";
    note(name + ": RSS of the leader, MB", memory(1, process, "VmRSS"));
    note(name + ": RSS of a follower, MB", memory(2, process, "VmRSS"));
    leave(socket);
  }

  /// Eight clients at a time.
  ///
  /// @return the tasks that were accepted before the swarm was full
  private int create(String socket, int tasks, String constraint) {
    var next = new AtomicInteger();
    Supplier<Integer> client =
        () -> {
          int made = 0;
          for (int number = next.incrementAndGet();
              number * REPLICAS <= tasks && createService(socket, "s" + number, constraint);
              number = next.incrementAndGet()) {
            made += REPLICAS;
          }
          return made;
        };
    return IntStream.range(0, 8)
        .mapToObj(_ -> CompletableFuture.supplyAsync(client, Thread::startVirtualThread))
        .toList()
        .stream()
        .mapToInt(CompletableFuture::join)
        .sum();
  }

  /// @return false if the swarm is full
  private boolean createService(String socket, String name, String constraint) {
    var body =
        """
        {"Name":"%s","Mode":{"Replicated":{"Replicas":%d}},"TaskTemplate":{
        "ContainerSpec":{"Image":"%s@sha256:%s","Env":[%s]},"Placement":{"Constraints":[%s]}}}
        """
            .formatted(name, REPLICAS, image, "0".repeat(64), ENVIRONMENT, constraint);
    var request = new UnixHttp.Request("POST", "/v1.41/services/create", body, name);
    var response = send(1, socket, request);
    for (int retry = 0; retry < 20 && response.status() > 502; retry++) {
      System.out.println("retrying " + name + ": " + response.body());
      LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
      response = send(1, socket, request);
    }
    if (response.status() != 201 && !response.body().contains("SKEP_HEAP")) {
      throw new IllegalStateException(name + ": " + response);
    }
    return response.status() == 201;
  }

  private long readyNodes(int host) {
    return count(get(host, SKEP, "/nodes"), "\"State\":\"ready\"");
  }

  private long running(int host) {
    return Pattern.compile("\"RunningTasks\":([0-9]+)")
        .matcher(get(host, SKEP, "/services?status=true"))
        .results()
        .mapToLong(match -> Long.parseLong(match.group(1)))
        .sum();
  }

  private List<String> taskIds(int host) {
    long started = System.nanoTime();
    var tasks = get(host, SKEP, "/tasks");
    note("GET /tasks on h%d (%d MB), s".formatted(host, tasks.length() >> 20), seconds(started));
    return Pattern.compile("\\{\"ID\":\"([0-9a-z]{25})\"")
        .matcher(tasks)
        .results()
        .map(match -> match.group(1))
        .sorted()
        .toList();
  }

  private static long count(String text, String part) {
    return Pattern.compile(part, Pattern.LITERAL).matcher(text).results().count();
  }

  private String get(int host, String socket, String path) {
    return send(host, socket, UnixHttp.Request.get("/v1.41" + path)).body();
  }

  private UnixHttp.Response send(int host, String socket, UnixHttp.Request request) {
    try {
      return new UnixHttp(roots.get(host - 1).resolve(socket)).ask(request, TIMEOUT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void noteMemory(String when) {
    for (int host : MANAGERS) {
      note("%s: RSS on h%d, MB".formatted(when, host), memory(host, Skep.DAEMON, "VmRSS"));
      note("%s: peak RSS on h%d, MB".formatted(when, host), memory(host, Skep.DAEMON, "VmHWM"));
    }
  }

  private double memory(int host, String process, String field) {
    var script = "awk '/%s/ {print $2}' /proc/%s/status".formatted(field, process);
    return Long.parseLong(skep.shell(host, script).ok()) / 1024.0;
  }

  private static double seconds(long startedNanos) {
    return (System.nanoTime() - startedNanos) / 1e9;
  }

  private static void note(String what, double value) {
    System.out.printf(Locale.ROOT, "%-60s %8.2f%n", what, value);
  }
}
