package skep.cluster.api.server;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.Call;
import skep.cluster.api.Route;
import skep.cluster.api.WorkerRules;
import skep.core.access.Caller;
import skep.core.access.ShownFields;
import skep.core.access.ShownFields.Audience;
import skep.core.history.FailureCause;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ComposeLabels;
import skep.model.User.UserRole;
import skep.text.JsonText;
import skep.text.Value;

/// Reduces the responses for viewers, deployers and workers with read access to their {@link
/// ShownFields}. A deployer gets the objects of the granted stacks whole, since Docker's clients
/// update a service by writing back what they have read.
record ReadFilter(Caller caller, Audience audience) {

  /// Empty if the sender may read everything.
  static Optional<ReadFilter> of(Call call, ClusterState state) {
    if (!call.caller().isAdmin()) {
      return Optional.of(new ReadFilter(call.caller(), Audience.USER));
    }
    return Optional.of(new ReadFilter(call.caller(), Audience.WORKER))
        .filter(_ -> WorkerRules.accessOf(call, state) != WorkerAccess.FULL);
  }

  ApiResponse apply(Route route, ApiResponse response) {
    if (!route.method().equals("GET") || response.status() != 200) {
      return response;
    }
    var path = String.join("/", route.pattern()).replaceFirst("/\\{id}$", "");
    Optional<UnaryOperator<Value>> shown =
        Optional.ofNullable(
            switch (path) {
              case "services", "tasks", "secrets", "configs", "networks" ->
                  object -> object(path.substring(0, path.length() - 1), object);
              case "skep/networks", "skep/volumes", "skep/volume-homes", "skep/volume-backups" ->
                  object -> ShownFields.ALL.of(object, audience);
              case "skep/events" -> this::event;
              case "skep/progress" -> this::progress;
              case "swarm" -> swarm -> swarm.with("JoinTokens", Value.nothing());
              default -> null;
            });
    UnaryOperator<String> filter =
        shown.isPresent() ? text -> json(text, shown.get()) : ShownFields::withoutTrees;
    return response.withBody(
        switch (response.body()) {
          case Body.Text(var text, var type) -> new Body.Text(filter.apply(text), type);
          // The other streams are logs, which belong to those who may read them.
          case Body.Lines _, Body.Bytes _ when shown.isEmpty() -> response.body();
          case Body.Lines(var lines) -> new Body.Lines(new Filtered(lines, filter));
          case Body.Bytes(var lines, var type, var bytes) ->
              new Body.Bytes(new Filtered(lines, filter), type, bytes);
        });
  }

  /// @param text a document, or a line of a {@link skep.cluster.api.JsonList}
  private static String json(String text, UnaryOperator<Value> shown) {
    if (List.of("", "[", ",", "]").contains(text)) {
      return text;
    }
    var document = JsonText.read(text);
    var result =
        document instanceof Value.Items(var items)
            ? Value.list(items, shown)
            : shown.apply(document);
    return result.isPresent() ? JsonText.write(result) : "";
  }

  /// @param kind as in events
  /// @return nothing for a kind that is not listed
  private Value object(String kind, Value object) {
    boolean isClosed =
        kind.equals("config") && object.at("Spec.Labels").get(ComposeLabels.HOST_COPY).isPresent();
    if (audience == Audience.USER
        && !isClosed
        && caller.has(UserRole.DEPLOY, stackOf(kind, object))) {
      return object;
    }
    return switch (kind) {
      case "service" ->
          ShownFields.SWARM_SERVICE.of(
              masked(object, "UpdateStatus.Message", kind, object), audience);
      case "task" -> {
        var shown = object;
        for (var path :
            List.of("Status.Err", "Status.Message", "Status.ContainerStatus.SkepUnhealthy")) {
          shown = masked(shown, path, kind, object);
        }
        yield ShownFields.SWARM_TASK.of(shown, audience);
      }
      case "secret", "config" -> ShownFields.FILE.of(object, audience);
      case "network", "volume" -> ShownFields.ALL.of(object, audience);
      case "cluster", "node", "certificate", "maintenance" -> object;
      case "pushed_image", "project_variables", "middleware", "webhook", "registry_login" ->
          ShownFields.IDENTITY.of(object, audience);
      default -> Value.nothing();
    };
  }

  /// As {@link skep.core.access.Owners#stackOf}, but by the document itself: this manager's state
  /// may be older.
  private static String stackOf(String kind, Value object) {
    var own = object.at(kind.equals("task") ? "Spec.ContainerSpec.Labels" : "Spec.Labels");
    var mode = object.at("Spec.Mode");
    boolean isJob = mode.get("ReplicatedJob").isPresent() || mode.get("GlobalJob").isPresent();
    var labels =
        isJob && !own.get(ClusterObject.STACK_LABEL).isTrue()
            ? object.at("Spec.TaskTemplate.ContainerSpec.Labels")
            : object.get("Labels").isPresent() && kind.equals("network")
                ? object.get("Labels")
                : own;
    return labels.get(ClusterObject.STACK_LABEL).text();
  }

  /// An Engine's error may quote the task's command or a variable. The output of a health check is
  /// for those who may read the log.
  ///
  /// @param path of the error's text in `document`
  /// @param source the task or service
  private Value masked(Value document, String path, String kind, Value source) {
    var text = ShownFields.withoutTrees(document.at(path).text());
    if (text.isEmpty()) {
      return document;
    }
    if (!caller.has(UserRole.VIEW, stackOf(kind, source))) {
      text = FailureCause.withoutCheckOutput(text);
    }
    for (var spec : List.of("Spec", "Spec.TaskTemplate", "PreviousSpec.TaskTemplate")) {
      var container = source.at(spec + ".ContainerSpec");
      text =
          FailureCause.masked(
              text,
              container.get("Env").texts(),
              container.get("Command").texts(),
              container.get("Args").texts());
      for (var hook : container.at("SkepHooks.PostStart").items()) {
        text =
            FailureCause.masked(
                text, hook.get("Env").texts(), hook.get("Command").texts(), List.of());
      }
    }
    return document.with(path, text);
  }

  private Value progress(Value update) {
    var deployments =
        update.get("Deployments").items().stream()
            .filter(each ->
                audience == Audience.USER && caller.has(UserRole.VIEW, each.get("Stack").text()))
            .toList();
    return update
        .with("Deployments", new Value.Items(deployments))
        .with(
            "Services", Value.list(update.get("Services").items(), each -> object("service", each)))
        .with("Tasks", Value.list(update.get("Tasks").items(), each -> object("task", each)));
  }

  private Value event(Value event) {
    if (!event.get("kind").isPresent()) {
      return event;
    }
    var whole = event.get("object");
    var shown = object(event.get("kind").text(), whole);
    if (!shown.isPresent() || shown.equals(whole)) {
      return shown.isPresent() ? event : shown;
    }
    return masked(event.with("object", shown), "cause", event.get("kind").text(), whole);
  }

  /// Drops the lines that become empty.
  private record Filtered(LineSource source, UnaryOperator<String> filter) implements LineSource {
    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      return source
          .next(atMost)
          .map(lines -> lines.stream().map(filter).filter(line -> !line.isEmpty()).toList());
    }

    @Override
    public void close() {
      source.close();
    }
  }
}
