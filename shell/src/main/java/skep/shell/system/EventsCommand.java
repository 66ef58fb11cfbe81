package skep.shell.system;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api.LineFeed;
import skep.common.ApiStream;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.SafeText;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.flags.TimeFlag;
import skep.spec.template.Template;
import skep.text.JsonText;
import skep.text.Value;

/// `skep events`: what changed in the swarm, one line each, as Docker writes its events.
public final class EventsCommand {
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final int POLLS_PER_CHECK = 5;
  private static final Duration RETRY = Duration.ofMillis(500);

  /// How long followed events wait for a daemon to come back.
  private static final Duration RECONNECT = Duration.ofSeconds(30);

  private static final List<String> FILTERS =
      List.of("event", "id", "name", "node", "service", "type");

  private final CommandContext context;
  private final Arguments arguments;
  private final Map<String, List<String>> filters;
  private final Optional<Template> template;
  private final Optional<Instant> until;

  /// Names by id.
  private final Map<String, String> nodes = new TreeMap<>();

  /// Where a broken stream is taken up again: `since` of the API.
  private long revision;

  /// Where a stream begins that cannot be taken up by its revision.
  private Instant from;

  private int idlePolls;
  private boolean hasLeader = true;

  private EventsCommand(CommandContext context, Arguments arguments) {
    this.context = context;
    this.arguments = arguments;
    this.filters = filters(arguments);
    var format = arguments.text("--format");
    this.template =
        format.isEmpty() || format.equals("json")
            ? Optional.empty()
            : Optional.of(Template.compile(format));
    var pacer = context.pacer();
    var since = arguments.parsed("--since", this::time);
    this.from = since.orElse(arguments.isOn("--follow") ? pacer.now() : Instant.EPOCH);
    this.until =
        arguments.parsed(
            "--until", text -> TimeFlag.parseEnd(text, since, pacer.now(), pacer.zone()));
  }

  public static Command command() {
    return Command.of("events", "Show what changed in the swarm, oldest first")
        .flags(
            many("--filter", "Filter output based on conditions"),
            flag("--follow", "-f", "Follow new events"),
            value("--format", "string", "Format output: 'json' or 'TEMPLATE'"),
            value("--since", "string", "Show events since a time, or a duration ago (42m)"),
            value("--until", "string", "Stop at a time, or a duration ago (42m)"))
        .examples(
            "skep events --since 10m", "skep events -f --filter type=task --filter service=web")
        .reads()
        .runs((context, arguments) -> new EventsCommand(context, arguments).run());
  }

  private static Map<String, List<String>> filters(Arguments arguments) {
    var byKey = new TreeMap<String, List<String>>();
    for (var filter : arguments.texts("--filter")) {
      int equals = filter.indexOf('=');
      var key = equals <= 0 ? filter : filter.substring(0, equals).strip();
      if (equals <= 0 || !FILTERS.contains(key)) {
        throw UserError.usage(
            "invalid filter '" + filter + "'",
            "write it as KEY=VALUE; keys: " + String.join(", ", FILTERS));
      }
      byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(filter.substring(equals + 1).strip());
    }
    var types =
        ObjectKind.all().stream()
            .filter(kind -> kind.access() != Access.HIDDEN)
            .map(ObjectKind::word)
            .sorted()
            .toList();
    for (var type : byKey.getOrDefault("type", List.of())) {
      if (!types.contains(type)) {
        throw UserError.usage(
            "unknown type \"%s\"".formatted(type), "types: " + String.join(", ", types));
      }
    }
    return byKey;
  }

  private Instant time(String text) {
    return TimeFlag.parse(text, context.pacer().now(), context.pacer().zone());
  }

  private Exit run() {
    context.get(NodesApi.list()).forEach(node -> nodes.put(node.id(), node.hostname()));
    if (context.console().isTerminal()
        && !arguments.has("--since")
        && !arguments.isOn("--follow")) {
      context.warn(
          "All events that the swarm has kept. --since 10m shows the newest, -f follows new ones.");
    }
    try {
      var why = copy(context.api().stream(first()));
      while (why.isPresent() && arguments.isOn("--follow")) {
        context.warn("--- " + why.get() + "; waiting for it ---");
        why = copy(new Wait(context.pacer(), RECONNECT, RETRY).answer(this::reopened));
      }
      return Exit.OK;
    } catch (InterruptedException _) {
      return Exit.INTERRUPTED;
    }
  }

  private ApiStream first() {
    return SystemApi.eventsFrom(TimeFlag.seconds(from), arguments.isOn("--follow"));
  }

  private void reportStart(Instant start) {
    if (from.isBefore(start) && (arguments.has("--since") || !arguments.isOn("--follow"))) {
      context.warn(
          "Events begin at %s. `skep changes` keeps changes and failures for longer."
              .formatted(start.truncatedTo(ChronoUnit.SECONDS)));
    }
  }

  /// Continues after the last event that was shown, if the daemon still has it.
  private LineFeed reopened() {
    if (revision == 0) {
      return context.api().stream(first());
    }
    // After a restore or a recovery the revisions may begin again below the last one.
    var status = context.get(ManagersApi.status());
    if (!status.writable() || status.revision() >= revision) {
      try {
        return context.api().stream(SystemApi.eventsAfter(revision));
      } catch (ApiException e) {
        if (e.status() != 410) {
          throw e;
        }
      }
    }
    context.warn("--- some events are missing here ---");
    revision = 0;
    return context.api().stream(first());
  }

  /// @return why the stream ended; empty when everything was shown
  private Optional<String> copy(LineFeed opened) throws InterruptedException {
    try (var feed = opened) {
      // An error means that the reader has gone, as with `| head`. This also flushes what was
      // shown.
      while (!context.console().out().checkError()) {
        var line = feed.next(POLL);
        if (line.isPresent()) {
          var event = JsonText.read(line.get());
          if (event.get("start").isPresent()) {
            reportStart(Instant.parse(event.get("start").text()));
            continue;
          }
          revision = event.get("revision").number();
          from = Instant.parse(event.get("time").text()).plusNanos(1);
          if (isLate(event)) {
            return Optional.empty();
          }
          show(line.get(), event);
        } else if (feed.ended().isPresent()) {
          return feed.ended();
        } else if (until.filter(context.pacer().now()::isAfter).isPresent()) {
          return Optional.empty();
        } else if (++idlePolls % POLLS_PER_CHECK == 0) {
          reportLeader();
        }
      }
      return Optional.empty();
    }
  }

  /// A manager that is cut off keeps its stream open, and learns of no change.
  private void reportLeader() {
    boolean hadLeader = hasLeader;
    try {
      hasLeader = context.get(ManagersApi.status()).writable();
    } catch (ApiException | UnreachableException _) {
      hasLeader = false;
    }
    if (hasLeader != hadLeader) {
      context.warn(
          hasLeader
              ? "--- a leader answers again ---"
              : "--- no leader answers, so new events may come late ---");
    }
  }

  private boolean isLate(Value event) {
    return until.filter(Instant.parse(event.get("time").text())::isAfter).isPresent();
  }

  private void show(String json, Value event) {
    var attributes = attributes(event);
    if (!isWanted(event, attributes)) {
      return;
    }
    if (arguments.text("--format").equals("json")) {
      context.line(json);
    } else if (template.isPresent()) {
      context.console().data(template.get().render(row(event, attributes)) + "\n");
    } else {
      context.line(text(event, attributes));
    }
    context.console().out().flush();
  }

  private boolean isWanted(Value event, Map<String, String> attributes) {
    return matches("type", event.get("kind").text())
        && matches("event", event.get("action").text())
        && matches("id", event.get("id").text())
        && matches("name", attributes.getOrDefault("name", ""))
        && matches("node", attributes.getOrDefault("node", ""))
        && matches("service", attributes.getOrDefault("service", ""));
  }

  /// Ids by their beginning, the rest whole.
  private boolean matches(String key, String value) {
    var wanted = filters.get(key);
    return wanted == null
        || wanted.stream().anyMatch(w -> key.equals("id") ? value.startsWith(w) : value.equals(w));
  }

  private Map<String, String> attributes(Value event) {
    var object = event.get("object");
    var attributes = new LinkedHashMap<String, String>();
    switch (event.get("kind").text()) {
      case "task" -> task(ModelJson.read(Task.class, JsonText.write(object)), attributes);
      case "node" -> {
        var node = ModelJson.read(Node.class, JsonText.write(object));
        nodes.put(node.id(), node.hostname());
        attributes.put("name", node.hostname());
        attributes.put("node", node.hostname());
        attributes.put("state", node.status().state().wire());
        attributes.put("availability", node.spec().availability().wire());
        attributes.put("role", node.spec().role().wire());
      }
      case "volume" -> {
        var volume = ModelJson.read(Volume.class, JsonText.write(object));
        attributes.put("name", volume.name());
        attributes.put(
            "node", String.join(" ", volume.homes().stream().map(Volume.Home::nodeName).toList()));
        attributes.put(
            "set-aside",
            String.join(" ", volume.setAside().stream().map(Volume.SetAside::nodeName).toList()));
      }
      case "service" -> {
        var service = ModelJson.read(Service.class, JsonText.write(object));
        attributes.put("name", service.name());
        attributes.put("service", service.name());
        attributes.put("image", service.spec().taskTemplate().containerSpec().image());
      }
      default -> attributes.put("name", object.at("Spec.Name").text());
    }
    var cause = event.get("cause").text();
    if (!cause.isEmpty()) {
      attributes.put("cause", cause);
    }
    attributes.values().removeIf(String::isEmpty);
    return attributes;
  }

  private void task(Task task, Map<String, String> attributes) {
    attributes.put("name", task.name());
    attributes.put("service", task.serviceName());
    attributes.put("node", task.nodeId().map(id -> nodes.getOrDefault(id, id)).orElse(""));
    attributes.put("state", task.state().wire());
    attributes.put("desired", task.desiredState().wire());
  }

  private static Value row(Value event, Map<String, String> attributes) {
    Map<String, Value> texts = new LinkedHashMap<>();
    attributes.forEach((name, text) -> texts.put(name, Value.of(text)));
    return Value.noFields()
        .with("Time", event.get("time"))
        .with("Type", event.get("kind"))
        .with("Action", event.get("action"))
        .with("ID", event.get("id"))
        .with("Name", attributes.getOrDefault("name", ""))
        .with("Attributes", new Value.Fields(texts))
        .with("Object", event.get("object"));
  }

  /// `2026-11-22T14:03:19.1Z task update 8j2k9... (name=web.1, state=running)`
  private static String text(Value event, Map<String, String> attributes) {
    var listed = new ArrayList<String>();
    attributes.forEach((name, text) -> listed.add(name + "=" + SafeText.line(text)));
    return "%s %s %s %s (%s)"
        .formatted(
            event.get("time").text(),
            event.get("kind").text().toLowerCase(Locale.ROOT),
            event.get("action").text(),
            event.get("id").text(),
            String.join(", ", listed));
  }
}
