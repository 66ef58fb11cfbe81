package skep.tui;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.SwarmObjects;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.IpamConfig;
import skep.model.Network.NetworkMember;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeBuilder;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.NodeDescriptionBuilder;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Service.UpdateStatus;
import skep.model.Service.VirtualIp;
import skep.model.ServiceMode;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpecBuilder;
import skep.model.Task;
import skep.model.Task.NetworkAttachment;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.model.TaskSpec.NetworkTarget;
import skep.model.TaskSpec.Placement;
import skep.protocol.LogLine;
import skep.protocol.NetworkProblem;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.TaskUsage;
import skep.protocol.NodeUsage.UsageReport;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.model.CommandLines;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoMode;

/// A swarm with something of everything: seven nodes, one of them drained, five services, one of
/// them being updated and one that fits nowhere.
public final class SampleSwarm {
  public static final Instant NOW = Instant.parse("2026-01-01T14:03:22Z");
  private static final Placement SSD_ONLY =
      Placement.ANYWHERE.withConstraints(List.of("node.labels.disk==ssd"));

  private static final String WHY_PENDING =
      "no suitable node (scheduling constraints not satisfied on 6 nodes; 1 node not available for"
          + " new tasks)";

  /// Stands in for the command table, which is the shell's.
  private static final Pattern READING =
      Pattern.compile(
          "(\\w+ (ls|ps|inspect|why|logs)|status|events|use|swarm recover --dry-run)[ \\w./-]*");

  private static final CommandLines LINES =
      new CommandLines() {
        @Override
        public boolean isReading(String line) {
          return READING.matcher(line).matches();
        }

        @Override
        public boolean isEndless(String line) {
          return line.startsWith("forward ") || line.contains("logs -f");
        }
      };

  /// A model is immutable, and takes long to make.
  private static final Map<Size, DashModel> DASHBOARDS = new ConcurrentHashMap<>();

  private SampleSwarm() {}

  /// The dashboard a moment after it has read everything.
  public static DashModel dashboard(Size size) {
    return DASHBOARDS.computeIfAbsent(size, _ -> dashboard(size, status()));
  }

  /// The same while one manager of three answers.
  public static DashModel withoutQuorum(Size size) {
    return dashboard(size, lostStatus());
  }

  /// The same with three services that fail: after an update, since ever, and for want of a node.
  public static DashModel failing(Size size) {
    var pay = service("pay", ServiceMode.replicated(2), "shop/pay:9", 0);
    var before = service("pay", ServiceMode.replicated(2), "shop/pay:8", 0).spec();
    var model =
        changed(
            dashboard(size),
            change(pay.withPreviousSpec(Optional.of(before))),
            change(service("mail", ServiceMode.replicated(1), "shop/mail:9", 0)),
            failed(task("pay", 1), "n4", "task: non-zero exit (1)"),
            failed(task("pay", 2), "n5", "task: non-zero exit (1)"),
            failed(task("mail", 1), "n7", "No such image: shop/mail:9"));
    model = after(model, new DashEvent.LastWords("t-pay-1", "no such table: orders"));
    return after(model, new DashEvent.LastWords("t-pay-2", "no such table: orders"));
  }

  private static ObjectChange failed(Task task, String node, String error) {
    return change(203, task(task.withAttempt(13), node, TaskState.FAILED, error));
  }

  private static ObjectChange change(Service service) {
    return new ObjectChange(203, NOW.minusSeconds(3), false, service, "");
  }

  public static DashModel dashboard(Size size, SwarmStatus status) {
    var settings =
        new DashModel.Settings(false, false, false, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    var model =
        DashModel.start(size, KeyMap.DEFAULT, settings, NOW.minusSeconds(30)).withLines(LINES);
    model = withNews(model, observed(status));
    model = withNews(model, new SwarmNews.Loaded(swarm()));
    for (var change : past()) {
      model = withNews(model, new SwarmNews.Past(change, Optional.empty()));
    }
    for (int sample = 0; sample < 41; sample++) {
      model = withNews(model, measured(sample));
    }
    model = after(model, new DashEvent.Ticked(NOW.minusSeconds(3)));
    var born = task(task("web", 4), "n4", TaskState.STARTING, "");
    model = changed(model, change(101, born));
    return after(model, new DashEvent.Ticked(NOW));
  }

  public static DashModel pressed(DashModel model, String... keys) {
    var now = model;
    for (var key : keys) {
      now = after(now, new DashEvent.Pressed(new Key(key)));
    }
    return now;
  }

  public static DashModel after(DashModel model, DashEvent event) {
    return DashUpdate.update(model, event).model();
  }

  /// A healthy swarm with these routes.
  public static SwarmNews.Observed observed(List<RouteInfo> routes) {
    return new SwarmNews.Observed(
        status(),
        List.of(),
        routes,
        List.of(),
        new DaemonConnection.Live("m2", Duration.ofMillis(8), ""));
  }

  /// The dashboard after news from the swarm.
  public static DashModel withNews(DashModel model, SwarmNews... news) {
    return after(
        model, new DashEvent.SwarmChanged(model.swarm().after(List.of(news), model.now())));
  }

  public static DashModel changed(DashModel model, ObjectChange... changes) {
    return withNews(
        model,
        Stream.of(changes).map(change -> new SwarmNews.Changed(change)).toArray(SwarmNews[]::new));
  }

  private static SwarmNews observed(SwarmStatus status) {
    return new SwarmNews.Observed(
        status,
        ports(),
        List.of(),
        List.of(
            new NetworkProblem(
                "m2",
                "m2",
                "vault",
                "its kernel has no WireGuard: modprobe wireguard",
                "",
                List.of())),
        new DaemonConnection.Live("m2", Duration.ofMillis(8), ""));
  }

  /// What the first five nodes and two tasks use.
  private static SwarmNews measured(int sample) {
    var nodes = new ArrayList<NodeUsage>();
    for (int number = 1; number <= 5; number++) {
      long memory = (1L + number) << 30;
      var name = (number <= 3 ? "m" : "n") + number;
      double cpu = number == 5 ? 92 : 11 * number + 4 * (sample % 7);
      var tasks =
          number == 1
              ? List.of(
                  task("t-web-1", 12, 48L << 20, 12_090_000), task("t-db-1", 180, 700L << 20, 3000))
              : List.<TaskUsage>of();
      nodes.add(
          NodeUsage.of(NOW, cpu, memory, 8L << 30, 120_000, 40_000, tasks).of(name, name, tasks));
    }
    return new SwarmNews.Measured(new UsageReport(NOW, nodes));
  }

  private static TaskUsage task(String id, double cpu, long memory, long received) {
    return new TaskUsage(
        id, "", id.replaceAll("^t-(.*)-\\d+$", "s-$1"), cpu, memory, 0, received, 0, 0, 0, 0);
  }

  /// Lines of two tasks, and then a gap.
  public static List<LogLine> log() {
    var lines = new ArrayList<LogLine>();
    for (int line = 1; line <= 20; line++) {
      var isError = line % 7 == 0;
      var task = "web." + (1 + line % 2 * 9);
      lines.add(
          SampleLogs.line(
              NOW.minusSeconds(60 - line),
              task,
              "t-" + task,
              isError,
              isError
                  ? "connect() failed (111: Connection refused) while connecting to upstream,"
                      + " client: 192.0.2.77, server: _, request: \"GET /orders/4711/items"
                      + " HTTP/1.1\""
                  : "192.0.2.%d \"GET /page/%d HTTP/1.1\" 200".formatted(line, line)));
    }
    lines.add(LogLine.note(NOW.minusSeconds(9), LogLine.GAP, "n5", "n5", "the node is down"));
    lines.add(LogLine.note(NOW, LogLine.BACK, "n5", "n5", ""));
    return lines;
  }

  public static SwarmObjects swarm() {
    var objects = new ArrayList<ClusterObject>();
    for (int number = 1; number <= 7; number++) {
      objects.add(node(number));
    }
    var services =
        List.of(
            service("web", ServiceMode.replicated(4), "nginx:1.27", 8080),
            service("api", ServiceMode.replicated(6), "registry.example.com/api:43", 0)
                .withUpdateStatus(Optional.of(UpdateStatus.updating(NOW, 6))),
            service("db", ServiceMode.replicated(1), "postgres:17", 0),
            service("batch", ServiceMode.replicated(2), "job:7", 0),
            service("蜂巢", ServiceMode.replicated(1), "example/wide:1", 0));
    objects.addAll(services);
    objects.add(
        network(
            "shop",
            """
            "DriverConfiguration":{"Name":"overlay"},"Labels":{"%s":"shop"}\
            """
                .formatted(ClusterObject.STACK_LABEL),
            1));
    objects.add(
        network(
            "vault",
            """
            "DriverConfiguration":{"Name":"overlay","Options":{"encrypted":""}},"Internal":true\
            """,
            2));
    objects.addAll(tasks());
    objects.add(ModelJson.read(Cluster.class, "{\"ID\":\"c\",\"Spec\":{\"Name\":\"prod\"}}"));
    return SwarmObjects.of(100, objects);
  }

  private static Network network(String name, String spec, int number) {
    var members = new TreeMap<String, NetworkMember>();
    for (var node : List.of("m1", "m2", "m3")) {
      members.put(
          node,
          new NetworkMember(
              List.of("10.0.%d.%d".formatted(number, 255 - Integer.parseInt(node.substring(1)))),
              List.of()));
    }
    return Network.created(
            "net-" + name,
            NOW.minusSeconds(7200),
            ModelJson.read(NetworkSpec.class, "{\"Name\":\"%s\",%s}".formatted(name, spec)),
            4096 + number,
            List.of(new IpamConfig("10.0.%d.0/24".formatted(number), "", "")))
        .withMembers(members);
  }

  /// The networks of a service; `db` has an alias and answers under its tasks' addresses.
  private static List<String> networks(String service) {
    return switch (service) {
      case "web" -> List.of("net-shop");
      case "api" -> List.of("net-shop", "net-vault");
      case "db" -> List.of("net-vault");
      default -> List.of();
    };
  }

  private static List<Task> tasks() {
    var tasks = new ArrayList<Task>();
    var nodes = List.of("m1", "m2", "m3", "n4", "n5", "n7");
    for (int slot = 1; slot <= 3; slot++) {
      tasks.add(task(task("web", slot), nodes.get(slot - 1), TaskState.RUNNING, ""));
    }
    for (int slot = 1; slot <= 6; slot++) {
      var task = task(task("api", slot), nodes.get(slot - 1), TaskState.RUNNING, "");
      tasks.add(slot > 4 ? ofSpec(task, 1) : task);
    }
    tasks.add(task(task("db", 1), "m3", TaskState.RUNNING, ""));
    tasks.add(
        task(task("db", 1, "old"), "n5", TaskState.FAILED, "task: non-zero exit (137): killed"));
    tasks.add(task(task("batch", 1), "", TaskState.PENDING, WHY_PENDING));
    tasks.add(task(task("batch", 2), "", TaskState.PENDING, WHY_PENDING));
    tasks.add(task(task("蜂巢", 1), "n7", TaskState.RUNNING, ""));
    return tasks;
  }

  static Node node(int number) {
    boolean isManager = number <= 3;
    var name = (isManager ? "m" : "n") + number;
    var labels = new TreeMap<String, String>();
    if (number == 4) {
      labels.put("disk", "ssd");
    }
    var engine = new EngineDescription("28.2.2", new TreeMap<>(), List.of());
    var description =
        NodeDescriptionBuilder.builder()
            .hostname(name)
            .platform(new Platform("amd64", "linux"))
            .resources(new Resources(4_000_000_000L, 8L << 30))
            .engine(engine)
            .build();
    var manager = ManagerStatus.of("192.0.2.1" + number + ":2377", "raft-" + name, "");
    return NodeBuilder.builder()
        .id(name)
        .version(new Version(50 + number))
        .createdAt(NOW.minusSeconds(86_400L * 3))
        .updatedAt(NOW.minusSeconds(3600))
        .spec(
            new NodeSpec(
                "",
                labels,
                isManager ? NodeRole.MANAGER : NodeRole.WORKER,
                number == 6 ? Availability.DRAIN : Availability.ACTIVE))
        .description(description)
        .status(new NodeStatus(NodeState.READY, "", "192.0.2.1" + number))
        .managerStatus(isManager ? Optional.of(manager) : Optional.empty())
        .build();
  }

  static Service service(String name, ServiceMode mode, String image, int port) {
    var ports =
        port == 0
            ? EndpointSpec.NONE
            : new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, port, "ingress")));
    var labels = new TreeMap<String, String>();
    if (name.equals("web")) {
      labels.put("tier", "front");
    }
    if (!networks(name).isEmpty()) {
      labels.put(ClusterObject.STACK_LABEL, "shop");
    }
    boolean isDb = name.equals("db");
    var targets =
        networks(name).stream()
            .map(id ->
                new NetworkTarget(
                    id,
                    isDb ? List.of("postgres", "sql") : List.of(),
                    new TreeMap<>(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty()))
            .toList();
    var addresses =
        networks(name).stream()
            .filter(_ -> !isDb)
            .map(id -> new VirtualIp(id, address(id, name.equals("web") ? 2 : 3), Optional.empty()))
            .toList();
    var spec =
        ServiceSpecBuilder.builder()
            .name(name)
            .labels(labels)
            .taskTemplate(
                TaskSpec.of(ContainerSpec.ofImage(image))
                    .withNetworks(targets)
                    .withPlacement(name.equals("batch") ? SSD_ONLY : Placement.ANYWHERE))
            .mode(mode)
            .endpointSpec(ports)
            .build();
    return Service.created("s-" + name, NOW.minusSeconds(7200), spec, new Version(2))
        .withEndpoint(Optional.of(new Endpoint(ports, ports.ports(), addresses)))
        .withVersion(new Version(60));
  }

  private static String address(String network, int number) {
    return "10.0.%d.%d/24".formatted(network.equals("net-shop") ? 1 : 2, number);
  }

  static Task task(String service, int slot) {
    return task(service, slot, "");
  }

  private static Task task(String service, int slot, String suffix) {
    boolean isOld = !suffix.isEmpty();
    var at = NOW.minusSeconds(isOld ? 900 : 600);
    return TaskBuilder.builder()
        .id("t-" + service + "-" + slot + suffix)
        .version(new Version(70))
        .createdAt(at)
        .updatedAt(at)
        .serviceId("s-" + service)
        .serviceName(service)
        .slot(slot)
        .spec(TaskSpec.of(ContainerSpec.ofImage(service + ":1")))
        .specVersion(new Version(2))
        .status(TaskStatus.of(at, TaskState.NEW, ""))
        .desiredState(isOld ? TaskState.SHUTDOWN : TaskState.RUNNING)
        .build()
        .withNetworks(
            networks(service).stream()
                .map(id ->
                    NetworkAttachment.of(
                        id, List.of(address(id, 10 * ("web api db".indexOf(service) + 1) + slot))))
                .toList());
  }

  static Task task(Task task, String node, TaskState state, String error) {
    var placed = node.isEmpty() ? task : task.withNodeId(Optional.of(node));
    return placed.withStatus(
        TaskStatus.of(task.createdAt().plusSeconds(2), state, "").withErr(error));
  }

  private static Task ofSpec(Task task, long version) {
    return task.withSpecVersion(new Version(version));
  }

  /// A task of the sample, as it would be on another node and in another state.
  public static ObjectChange moved(String service, int slot, String node, TaskState state) {
    return change(200, task(task(service, slot, "-new"), node, state, ""));
  }

  /// The first task of a service, running again.
  public static ObjectChange recovered(String service) {
    return change(300, task(task(service, 1), "n4", TaskState.RUNNING, ""));
  }

  public static ObjectChange change(long revision, Task task) {
    return new ObjectChange(
        revision,
        NOW.minusSeconds(3),
        false,
        task.withVersion(new Version(revision)),
        task.status().err());
  }

  /// A service that was not there before.
  public static ObjectChange created(String name) {
    return change(service(name, ServiceMode.replicated(1), "example/" + name + ":1", 0));
  }

  /// The task of a slot has ended, and a task with the id `successor` runs in its place.
  public static DashModel replaced(DashModel model, Task old, String successor) {
    long revision = model.swarm().objects().revision() + 1;
    var next = task(old.serviceName(), old.number(), "-" + successor);
    var ended = task(old, old.nodeId().orElse(""), TaskState.SHUTDOWN, "");
    return changed(
        model,
        new ObjectChange(revision, NOW, true, ended, ""),
        change(
            revision, task(next.withDesiredState(TaskState.RUNNING), "m1", TaskState.RUNNING, "")));
  }

  public static DashModel removed(DashModel model, ClusterObject object) {
    return changed(
        model, new ObjectChange(model.swarm().objects().revision() + 1, NOW, true, object, ""));
  }

  /// A service with one running task comes into being.
  public static DashModel grown(DashModel model, String name) {
    long revision = model.swarm().objects().revision() + 1;
    var service = service(name, ServiceMode.replicated(1), "example/app:1", 0);
    return changed(
        model,
        new ObjectChange(revision, NOW, false, service, ""),
        change(revision, task(task(name, 1), "m1", TaskState.RUNNING, "")));
  }

  /// The node of that number, which has stopped responding.
  public static ObjectChange down(int number) {
    var node =
        node(number)
            .withStatus(new NodeStatus(NodeState.DOWN, "heartbeat failure", "192.0.2.1" + number));
    return new ObjectChange(
        201, NOW.minusSeconds(2), false, node.withVersion(new Version(201)), "heartbeat failure");
  }

  private static List<ObjectChange> past() {
    var changes = new ArrayList<ObjectChange>();
    changes.add(change(90, task(task("api", 5), "n5", TaskState.RUNNING, "")));
    changes.add(change(91, task(task("batch", 2), "", TaskState.PENDING, WHY_PENDING)));
    changes.add(
        change(
            92, task(task("db", 1, "old"), "n5", TaskState.FAILED, "task: non-zero exit (137)")));
    return changes;
  }

  public static SwarmStatus status() {
    var managers =
        List.of(
            manager("m1", "leader", true, 48211, 0),
            manager("m2", "voter", true, 48211, 0),
            manager("m3", "voter", true, 48207, 4));
    return new SwarmStatus(
        "cluster",
        "m2",
        NOW,
        NOW,
        true,
        100,
        "HEALTHY",
        "raft-m2",
        "follower",
        12,
        Optional.of("raft-m1"),
        0,
        48211,
        48211,
        3,
        3,
        2,
        1,
        true,
        List.of(),
        managers,
        Optional.empty(),
        Optional.empty());
  }

  private static SwarmStatus lostStatus() {
    var managers =
        List.of(
            manager("m1", "voter", true, 48211, 0),
            manager("m2", "voter", false, 48211, 41),
            manager("m3", "voter", false, 48207, 44));
    return new SwarmStatus(
        "cluster",
        "m1",
        NOW,
        NOW.minusSeconds(41),
        false,
        100,
        "NO QUORUM",
        "raft-m1",
        "follower",
        12,
        Optional.empty(),
        41_000,
        48211,
        48211,
        3,
        1,
        2,
        0,
        false,
        List.of("m2 unreachable (last seen 41s ago)"),
        managers,
        Optional.empty(),
        Optional.empty());
  }

  /// @param last number of log entries behind, or of seconds since the last contact
  private static SwarmStatus.Manager manager(
      String name, String role, boolean answers, long index, long last) {
    return new SwarmStatus.Manager(
        "raft-" + name,
        name,
        "192.0.2.1" + name.substring(1) + ":2377",
        role,
        true,
        answers,
        role.equals("leader"),
        Optional.of(index),
        Optional.of(answers ? last : 0L),
        Optional.of(NOW.minusSeconds(answers ? 0 : last)),
        Optional.of(NOW.plusSeconds(86_400 * 60)),
        Optional.of(2L),
        Optional.empty());
  }

  private static List<IngressPort> ports() {
    var backends = new ArrayList<IngressPort.Backend>();
    var nodes = new ArrayList<IngressPort.OnNode>();
    for (int slot = 1; slot <= 3; slot++) {
      var address = "192.0.2.1%d:4000%d".formatted(slot, slot);
      backends.add(
          new IngressPort.Backend(
              "t-web-" + slot,
              "web." + slot,
              "m" + slot,
              address,
              "172.17.0.2:80",
              1000 + slot,
              slot,
              slot == 3 ? 7 : 0,
              slot == 3 ? 2 : 0));
      nodes.add(
          new IngressPort.OnNode(
              "m" + slot,
              "m" + slot,
              "192.0.2.1" + slot,
              slot == 2 ? "failed" : "serving",
              slot == 2 ? "another program has the port" : "",
              12.5 * slot,
              1000,
              slot,
              0,
              5_000_000L * slot,
              90_000_000L * slot,
              List.of(),
              Optional.empty()));
    }
    return List.of(
        new IngressPort(
            8080, "tcp", "s-web", "web", 80, List.of("accelerate=nft"), 75, 6, backends, nodes));
  }
}
