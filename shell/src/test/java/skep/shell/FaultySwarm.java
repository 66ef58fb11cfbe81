package skep.shell;

import static skep.shell.Views.NOW;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.IngressPort;
import skep.client.ReportedProblem;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.cluster.api.usage.Metrics;
import skep.core.notices.NoticeReconciler;
import skep.core.notices.NoticeReconciler.TroubleChange;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.health.SwarmObjects;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.ingress.table.IngressFacts;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.OomKills;
import skep.model.ResourceUse.ResourceKind;
import skep.model.ScheduleStatus;
import skep.model.ScheduleStatus.RunState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.model.TaskSpec.Placement;
import skep.model.Webhook;
import skep.protocol.DataWarning;
import skep.protocol.NetworkProblem;
import skep.protocol.Probe;
import skep.protocol.ProbeReport;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.VolumeInfo;
import skep.spec.ClientAddress;

/// A healthy swarm into which tests inject faults: nodes `m1` and `n2`, a stopped service `db`, and
/// `web` with one task, a port, a route and a certificate. It gives each interface its input.
final class FaultySwarm {
  final List<NetworkProblem> networks = new ArrayList<>();
  final List<DataWarning> warnings = new ArrayList<>();
  final List<ReportedProblem> reported = new ArrayList<>();
  private final Service db = Views.service("db", 0);
  private Service web = withChosenClientAddress(Views.service("web", 1));
  private List<Node> nodes = List.of(Views.node("m1", "ready"), Views.node("n2", "ready"));
  private List<Task> tasks = List.of(task("t0", TaskState.RUNNING, "", NOW.minusSeconds(5)));
  private List<VolumeInfo> volumes = List.of();
  private Certificate certificate =
      Certificate.of("c1", NOW, "shop.lan", CertificateSource.ACME)
          .withNotAfter(Optional.of(NOW.plus(Duration.ofDays(60))));
  private String routeState = "serving";
  private String routeNote = "";
  private String proxyText = "";
  private String portState = "serving";
  private String portText = "";

  private static Task task(String id, TaskState state, String error, Instant created) {
    return Views.task("web", 1, "m1", state.isTerminal() ? "shutdown" : "running", "new", "")
        .withId(id)
        .withCreatedAt(created)
        .withStatus(TaskStatus.of(NOW.minusSeconds(5), state, "").withErr(error));
  }

  FaultySwarm task(TaskState state, String error) {
    tasks = List.of(task("t0", state, error, NOW.minusSeconds(5)));
    return route("serving", RouteInfo.NO_TASK);
  }

  FaultySwarm waiting(String reason) {
    task(TaskState.PENDING, reason);
    tasks = List.of(tasks.getFirst().withNodeId(Optional.empty()));
    return this;
  }

  /// Tasks ran for minutes and failed with these errors; the next has just started.
  FaultySwarm restartedAfter(String... errors) {
    var slot = new ArrayList<>(List.of(tasks.getFirst().withAttempt(errors.length)));
    for (int i = 0; i < errors.length; i++) {
      slot.add(
          task("old" + i, TaskState.FAILED, errors[i], NOW.minusSeconds(300L - i)).withAttempt(i));
    }
    tasks = slot;
    return this;
  }

  /// The kernel has killed processes of the last task in the list, whose limit is 16 MiB.
  FaultySwarm oomKilled(int count) {
    var limits =
        json(
                TaskSpec.class,
                "{'ContainerSpec':{'Image':'x'},'Resources':{'Limits':{'MemoryBytes':16777216}}}")
            .resources();
    var template = web.spec().taskTemplate().withResources(limits);
    web = web.withSpec(web.spec().withTaskTemplate(template));
    var all = new ArrayList<>(tasks);
    var last = all.removeLast();
    var container =
        Task.ContainerStatus.of("c", 1, 0).withOomKills(Optional.of(new OomKills(count, NOW)));
    all.add(last.withStatus(last.status().withContainerStatus(Optional.of(container))));
    tasks =
        all.stream()
            .map(task -> task.withSpec(template).withSpecVersion(web.runVersion()))
            .toList();
    return this;
  }

  /// The oldest task has outlived its successors, as after a failed start-first update.
  FaultySwarm oldestEndedLast() {
    var all = new ArrayList<>(tasks);
    all.set(1, all.get(1).withStatus(all.get(1).status().withTimestamp(NOW.plusSeconds(1))));
    tasks = all;
    return this;
  }

  /// The running task has not started yet, and no failure precedes it directly.
  FaultySwarm starting() {
    var all = new ArrayList<>(tasks);
    all.set(0, task("t0", TaskState.PREPARING, "", NOW));
    tasks = all;
    return this;
  }

  /// The tasks before the current one ended a quarter of an hour ago.
  FaultySwarm longAgo() {
    tasks =
        tasks.stream()
            .map(task ->
                task.isLive()
                    ? task.withAttempt(0)
                    : task.withStatus(task.status().withTimestamp(NOW.minusSeconds(900))))
            .toList();
    return this;
  }

  FaultySwarm job() {
    web =
        web.withSpec(
            web.spec()
                .withMode(
                    json(
                        ServiceMode.class,
                        "{'ReplicatedJob':{'TotalCompletions':1,'MaxConcurrent':1}}")));
    return this;
  }

  /// The run of 11:00 had not ended at 12:00.
  FaultySwarm skipped(RunState state) {
    var status =
        json(
            ScheduleStatus.class,
            "{'Schedule':{'Cron':'@hourly','TimeZone':'UTC'},'LastRun':'2026-01-01T11:00:00Z','LastSkipped':'2026-01-01T12:00:00Z'}");
    web = web.withScheduleStatus(Optional.of(status.withState(state)));
    return this;
  }

  FaultySwarm changedAt(Instant time) {
    web = web.withUpdatedAt(time);
    return this;
  }

  /// A problem of the swarm that the managers report.
  FaultySwarm reported(String kind, String name, String text) {
    reported.add(new ReportedProblem(kind, name, name, true, text, text, "see the log", List.of()));
    return this;
  }

  private SwarmStatus status() {
    var problems = "{\"Health\":{\"Problems\":" + ModelJson.write(reported) + "},";
    return ModelJson.read(
        SwarmStatus.class,
        problems
            + ModelJson.write(Views.expiring(Views.status(3), Duration.ofDays(30))).substring(1));
  }

  FaultySwarm updated(String state, Instant time) {
    var template = web.spec().taskTemplate();
    var before = template.withContainerSpec(template.containerSpec().withImage("nginx:1.26"));
    var end = Optional.of(time).filter(_ -> !state.equals(UpdateStatus.UPDATING));
    web =
        web.withPreviousSpec(Optional.of(web.spec().withTaskTemplate(before)))
            .withUpdateStatus(
                Optional.of(new UpdateStatus(state, Optional.of(time), end, "", 1, 0)));
    return this;
  }

  FaultySwarm constraint(String text) {
    var placement = Placement.ANYWHERE.withConstraints(List.of(text));
    web =
        web.withSpec(
            web.spec().withTaskTemplate(web.spec().taskTemplate().withPlacement(placement)));
    return this;
  }

  FaultySwarm silentEngine() {
    var node = nodes.getLast();
    var silent = node.description().withEngineOutage(Optional.of(EngineOutage.SILENT));
    nodes = List.of(nodes.getFirst(), node.withDescription(silent));
    return this;
  }

  FaultySwarm fullDisk() {
    var node = nodes.getLast();
    nodes =
        List.of(
            nodes.getFirst(),
            node.withDescription(node.description().withFullDisk(Optional.of("/data"))));
    return this;
  }

  FaultySwarm shortOf(ResourceKind kind, String directory) {
    var node = nodes.getLast();
    var description = node.description().withShortages(List.of(kind.use(directory, 990, 1000)));
    nodes = List.of(nodes.getFirst(), node.withDescription(description));
    return this;
  }

  FaultySwarm lostDataPath() {
    var node = nodes.getLast();
    var path = json(NodeDescription.DataPath.class, "{'Addr':'10.9.0.2'}");
    var description =
        node.description().withAddresses(List.of("192.0.2.2/24")).withDataPath(Optional.of(path));
    nodes = List.of(nodes.getFirst(), node.withDescription(description));
    return this;
  }

  FaultySwarm nodeDown() {
    nodes = List.of(nodes.getFirst(), Views.node("n2", "down"));
    var text = RouteInfo.RequestsOfNode.NO_SESSION;
    return proxy(text).port("silent", text);
  }

  FaultySwarm route(String state, String note) {
    routeState = state;
    routeNote = note;
    return this;
  }

  /// What `n2` says about the route.
  FaultySwarm proxy(String text) {
    proxyText = text;
    return this;
  }

  /// What `n2` says about the port.
  FaultySwarm port(String state, String text) {
    portState = state;
    portText = text;
    return this;
  }

  FaultySwarm certificate(String problem, Optional<Instant> end) {
    certificate = certificate.withProblem(problem).withNotAfter(end);
    return this;
  }

  /// @param role of the copy on `n2`
  FaultySwarm volume(String problem, String role) {
    boolean isGone = problem.contains("is gone");
    var state = nodes.getLast().status().state().wire();
    volumes =
        List.of(
            json(
                VolumeInfo.class,
                """
                {'Name':'data','Type':'local','State':'%s','Problem':'%s','Services':['web'],
                 'Copies':[{'NodeID':'n2-id','Node':'n2','NodeState':'%s','Role':'%s','Exists':%s}]}
                """
                    .formatted(isGone ? "missing" : "ok", problem, state, role, !isGone)));
    return this;
  }

  /// The last backup of the volume has failed.
  FaultySwarm backupFailed() {
    var backup = json(BackupInfo.class, "{'Volume':'data','Failure':'locked'}");
    volumes =
        List.of(
            json(
                VolumeInfo.class,
                "{\"Backup\":"
                    + ModelJson.write(backup)
                    + ","
                    + ModelJson.write(volumes.getFirst()).substring(1)));
    return this;
  }

  private static <T> T json(Class<T> type, String text) {
    return ModelJson.read(type, text.replace('\'', '"'));
  }

  private SwarmReports reports() {
    var port =
        """
        {'PublishedPort':8080,'Protocol':'tcp','ServiceID':'web-id','Service':'web',
         'Nodes':[{'NodeID':'n2-id','Node':'n2','Address':'','State':'%s','Text':'%s'}]}
        """
            .formatted(portState, portText);
    var route =
        """
        {'Route':'shop.lan','ServiceID':'web-id','Service':'web','Tls':'auto','State':'%s',
         'Notes':[%s],'Nodes':[{'NodeID':'n2-id','Node':'n2','Text':'%s'}],
         'Worse':true,'FailingSince':'%s'}
        """
            .formatted(
                routeState, routeNote.isEmpty() ? "" : "'" + routeNote + "'", proxyText, NOW);
    return new SwarmReports(
        List.of(),
        List.of(json(IngressPort.class, port)),
        List.of(json(RouteInfo.class, route)),
        networks,
        new SwarmData(volumes, warnings, List.of()),
        reported,
        Optional.empty());
  }

  private List<ClusterObject> objects() {
    var objects = new ArrayList<ClusterObject>(nodes);
    objects.addAll(List.of(db, web, certificate));
    objects.addAll(tasks);
    return objects;
  }

  SwarmView view() {
    var reports = reports();
    var live = new DaemonConnection.Live("m1", Duration.ofMillis(8), "");
    return SwarmView.UNKNOWN.after(
        List.of(
            new SwarmNews.Observed(status(), reports.ports(), reports.routes(), networks, live),
            new SwarmNews.Loaded(SwarmObjects.of(1, objects())),
            new SwarmNews.DataRead(reports.data())),
        NOW);
  }

  FakeApi api() {
    var reports = reports();
    var clock = new Probe(Probe.CLOCK, "", "", "", 0, 0).result(Probe.Result.OK, "0");
    var probes =
        nodes.stream()
            .map(node ->
                ModelJson.write(new ProbeReport(node.id(), "", Optional.empty(), List.of(clock))));
    return new FakeApi()
        .on("GET /skep/probes", String.join("\n", probes.toList()))
        .on("GET /skep/blocked-ports", "[]")
        .on("GET /skep/engine-sockets", "[]")
        .on("GET /skep/outgoing", "[]")
        .on("GET /version", "{\"Version\":\"1.2.3\"}")
        .on("GET /info", "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"active\"}}")
        .on("GET /skep/status", ModelJson.write(status()))
        .on("GET /nodes", ModelJson.write(nodes))
        .on("GET /services", ModelJson.write(List.of(db, web)))
        .on("GET /services/web", ModelJson.write(web))
        .on("GET /tasks", ModelJson.write(tasks))
        .on("GET /certificates", ModelJson.write(List.of(certificate)))
        .on("GET /skep/ingress", ModelJson.write(reports.ports()))
        .on("GET /skep/routes", ModelJson.write(reports.routes()))
        .on("GET /skep/networks/problems", ModelJson.write(networks))
        .on("GET /skep/volumes", ModelJson.write(volumes))
        .on("GET /skep/data-warnings", ModelJson.write(warnings));
  }

  private ClusterState state() {
    var draft = new Draft(ClusterState.EMPTY);
    objects().forEach(draft::put);
    return draft.state();
  }

  String metrics() {
    var group =
        new GroupView(
            "n1",
            RaftRole.LEADER,
            1,
            Optional.of("n1"),
            Duration.ZERO,
            1,
            1,
            List.of(),
            Optional.empty());
    return new Metrics(
            state(),
            group,
            NOW,
            new IngressFacts(0, new TreeMap<>(), new TreeMap<>()),
            List.of(),
            reports())
        .text();
  }

  /// The webhook after this state has lasted for two minutes.
  Webhook notices(Webhook before) {
    var webhook = before;
    SortedMap<String, TroubleChange> changes = new TreeMap<>();
    for (int minute = 0; minute <= 2; minute++) {
      var now = NOW.plusSeconds(60L * minute);
      var plan =
          NoticeReconciler.plan(
              state(),
              webhook,
              changes,
              now,
              () -> "id",
              services -> ProblemList.of(services, nodes, List.of(certificate), reports(), now));
      webhook = plan.webhook();
      changes = plan.changes();
    }
    return webhook;
  }

  /// Without a choice, `doctor` has a note for a service that is older than the choice.
  private static Service withChosenClientAddress(Service service) {
    var labels = new TreeMap<>(service.labels());
    labels.put(ClientAddress.LABEL, ClientAddress.GATEWAY.wire());
    return service.withSpec(service.spec().withLabels(labels));
  }
}
