package skep.cluster.api.usage;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.model.Certificate;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.OomKills;
import skep.model.Service;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.TaskUsage;

/// State and traffic of the swarm in Prometheus' text format (`GET /metrics`). It names services,
/// tasks, nodes, ports and routes, never keys, data or environment variables.
public record Metrics(
    ClusterState state,
    GroupView group,
    Instant now,
    IngressFacts facts,
    List<NodeUsage> usage,
    SwarmReports reports) {
  private static final List<Metric> PORT_METRICS =
      List.of(
          new Metric("skep_port_connections_total", "counter", "Connections to a published port."),
          new Metric("skep_port_connections_open", "gauge", "Open connections to a port."),
          new Metric(
              "skep_port_connections_refused_total",
              "counter",
              "Connections that no task accepted, or that exceeded a limit."),
          new Metric("skep_port_received_bytes_total", "counter", "Bytes from clients to tasks."),
          new Metric("skep_port_sent_bytes_total", "counter", "Bytes from tasks to clients."));

  private static final List<Metric> ROUTE_METRICS =
      List.of(
          new Metric("skep_route_requests_total", "counter", "Answered requests by status."),
          new Metric("skep_route_requests_open", "gauge", "Requests that are not answered yet."),
          new Metric(
              "skep_route_requests_unanswered_total",
              "counter",
              "Requests without a complete response from a task."),
          new Metric("skep_route_received_bytes_total", "counter", "Bytes from clients to tasks."),
          new Metric("skep_route_sent_bytes_total", "counter", "Bytes from tasks to clients."),
          new Metric(
              "skep_route_answer_seconds",
              "histogram",
              "Time from a request to the begin of its answer."));

  /// @param help for people
  private record Metric(String name, String type, String help) {}

  public String text() {
    var text = new StringBuilder();
    add(
        text,
        new Metric("skep_quorum", "gauge", "Whether a majority of the managers answers."),
        List.of(value("", group.hasQuorum() ? 1 : 0)));
    add(
        text,
        new Metric("skep_node_up", "gauge", "Whether the node is ready."),
        state.nodes().values().stream()
            .map(node ->
                value(label("node", node.name()), node.status().state() == NodeState.READY ? 1 : 0))
            .toList());
    var services = state.services().values().stream().map(this::health).toList();
    add(
        text,
        new Metric("skep_service_tasks_wanted", "gauge", "Tasks that the service should have."),
        services.stream().map(one -> value(label("service", one.name()), one.desired())).toList());
    add(
        text,
        new Metric("skep_service_tasks_running", "gauge", "Tasks that run."),
        services.stream().map(one -> value(label("service", one.name()), one.running())).toList());
    addProblems(text, services);
    addOomKills(text, services);
    var ports =
        facts.nodes().entrySet().stream()
            .flatMap(node -> node.getValue().counters().stream().map(p -> port(node.getKey(), p)))
            .toList();
    for (int i = 0; i < PORT_METRICS.size(); i++) {
      int metric = i;
      var values = ports.stream().map(port -> port.get(metric)).toList();
      add(text, PORT_METRICS.get(i), values);
    }
    var routes =
        facts.nodes().entrySet().stream()
            .flatMap(node -> node.getValue().routes().stream().map(r -> route(node.getKey(), r)))
            .toList();
    for (int i = 0; i < ROUTE_METRICS.size(); i++) {
      int metric = i;
      var values = routes.stream().flatMap(route -> route.get(metric).stream()).toList();
      add(text, ROUTE_METRICS.get(i), values);
    }
    addUsage(text);
    return text.toString();
  }

  private void addProblems(StringBuilder text, List<ServiceHealth> services) {
    var certificates = state.all(Certificate.KIND).values();
    var problems = ProblemList.of(services, state.nodes().values(), certificates, reports, now);
    long errors = problems.stream().filter(Problem::isError).count();
    add(
        text,
        new Metric("skep_problems", "gauge", "Number of problems, by severity."),
        List.of(value(severity(true), errors), value(severity(false), problems.size() - errors)));
    add(
        text,
        new Metric("skep_problem", "gauge", "1 for each object that has a problem."),
        problems.stream()
            .map(problem ->
                String.join(
                    ",",
                    label("kind", problem.subject().word()),
                    label("name", problem.name()),
                    severity(problem.isError())))
            .distinct()
            .map(labels -> value(labels, 1))
            .toList());
  }

  private static void addOomKills(StringBuilder text, List<ServiceHealth> services) {
    var limits = new ArrayList<String>();
    var counts = new ArrayList<String>();
    var times = new ArrayList<String>();
    for (var one : services) {
      var labels = label("service", one.name());
      long limit = one.service().spec().taskTemplate().resources().limits().memoryBytes();
      if (limit > 0) {
        limits.add(value(labels, limit));
      }
      var kills = one.tasks().stream().flatMap(row -> row.task().oomKills().stream()).toList();
      counts.add(value(labels, kills.stream().mapToLong(OomKills::count).sum()));
      kills.stream()
          .mapToLong(each -> each.last().getEpochSecond())
          .max()
          .ifPresent(last -> times.add(value(labels, last)));
    }
    add(
        text,
        new Metric("skep_service_memory_limit_bytes", "gauge", "Limit of each task."),
        limits);
    add(
        text,
        new Metric(
            "skep_service_oom_kills", "gauge", "Kills for lack of memory in the listed tasks."),
        counts);
    add(
        text,
        new Metric(
            "skep_service_last_oom_kill_timestamp_seconds", "gauge", "Time of the last such kill."),
        times);
  }

  private static String severity(boolean isError) {
    return label("severity", isError ? "error" : "warning");
  }

  /// What nodes measure when they are asked. One that does not answer has no values.
  private void addUsage(StringBuilder text) {
    var nodes = usage.stream().filter(node -> node.error().isEmpty()).toList();
    add(
        text,
        new Metric("skep_node_cpu_ratio", "gauge", "Use of all processors, from 0 to 1."),
        nodes.stream().map(node -> value(of(node), node.cpuPercent() / 100)).toList());
    add(
        text,
        new Metric("skep_node_memory_bytes", "gauge", "Memory in use, without caches."),
        nodes.stream().map(node -> value(of(node), node.memoryBytes())).toList());
    add(
        text,
        new Metric("skep_task_cpu_cores", "gauge", "Processors that the task keeps busy."),
        nodes.stream()
            .flatMap(node ->
                node.tasks().stream().map(task -> value(of(node, task), task.cpuPercent() / 100)))
            .toList());
    add(
        text,
        new Metric("skep_task_memory_bytes", "gauge", "Memory of the task, without caches."),
        nodes.stream()
            .flatMap(node ->
                node.tasks().stream().map(task -> value(of(node, task), task.memoryBytes())))
            .toList());
  }

  private String of(NodeUsage node) {
    return label("node", node(node.nodeId()));
  }

  private String of(NodeUsage node, TaskUsage task) {
    var service = state.service(task.serviceId()).map(Service::name).orElse("");
    return of(node) + "," + label("service", service) + "," + label("task", task.task());
  }

  private ServiceHealth health(Service service) {
    var tasks = state.tasksOfService(service.id()).values();
    return ServiceHealth.of(service, TaskHealth.of(tasks, state::node), state::node, now);
  }

  /// One value for each of {@link #PORT_METRICS}.
  private List<String> port(String nodeId, PortCounters port) {
    var labels = label("node", node(nodeId)) + "," + label("port", port.port().toString());
    return List.of(
        value(labels, port.accepted()),
        value(labels, port.active()),
        value(labels, port.refused()),
        value(labels, port.bytesIn()),
        value(labels, port.bytesOut()));
  }

  /// The values for each of {@link #ROUTE_METRICS}.
  private List<List<String>> route(String nodeId, RouteCounters route) {
    var labels = label("node", node(nodeId)) + "," + label("route", route.match().toString());
    var responses = new ArrayList<String>();
    for (int i = 0; i < route.answers().size(); i++) {
      responses.add(value(labels + "," + label("status", (i + 1) + "xx"), route.answers().get(i)));
    }
    var times = new ArrayList<String>();
    long within = 0;
    for (int i = 0; i < route.times().size(); i++) {
      within += route.times().get(i);
      var limit =
          i < RouteCounters.LIMITS_MILLIS.size()
              ? String.valueOf(RouteCounters.LIMITS_MILLIS.get(i) / 1000.0)
              : "+Inf";
      times.add("_bucket" + value(labels + "," + label("le", limit), within));
    }
    route.totalMicros().ifPresent(micros -> times.add("_sum" + value(labels, micros / 1e6)));
    times.add("_count" + value(labels, within));
    return List.of(
        responses,
        List.of(value(labels, route.active())),
        List.of(value(labels, route.unanswered())),
        List.of(value(labels, route.bytesIn())),
        List.of(value(labels, route.bytesOut())),
        times);
  }

  private String node(String id) {
    return state.node(id).map(Node::name).orElse(id);
  }

  private static String label(String name, String value) {
    return name + "=\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
  }

  /// What follows a metric's name.
  private static String value(String labels, long value) {
    return (labels.isEmpty() ? "" : "{" + labels + "}") + " " + value;
  }

  private static String value(String labels, double value) {
    return "{" + labels + "} " + value;
  }

  /// @param values what follows the metric's name, one line each
  private static void add(StringBuilder text, Metric metric, List<String> values) {
    text.append("# HELP ").append(metric.name()).append(' ').append(metric.help()).append('\n');
    text.append("# TYPE ").append(metric.name()).append(' ').append(metric.type()).append('\n');
    values.forEach(value -> text.append(metric.name()).append(value).append('\n'));
  }
}
