package skep.cluster.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.api.EventLog.Change;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterObject;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.text.JsonText;
import skep.text.Value;

/// The swarm's part of Docker's `GET /events`: which changes a client asks for, and their form.
///
/// @param until the stream ends then; {@link Instant#MAX}: never
public record DockerEvents(Filters filters, Instant from, Instant until) {
  private static final List<String> KINDS =
      List.of(
          Service.KIND.word(),
          Node.KIND.word(),
          Network.KIND.word(),
          Secret.KIND.word(),
          Config.KIND.word());

  /// Filters by the name or id of an object. As in Docker, each excludes all other objects.
  private static final List<String> OBJECTS =
      List.of(
          "config",
          "container",
          "daemon",
          "image",
          "network",
          "node",
          "plugin",
          "secret",
          "service",
          "volume");

  /// Without `since`, the stream begins now, or with the oldest known event if it has an end.
  public static DockerEvents of(ApiRequest request, Instant now) {
    var until = request.query("until").flatMap(LogQuery::time).orElse(Instant.MAX);
    var from =
        request
            .query("since")
            .flatMap(LogQuery::time)
            .orElse(until.equals(Instant.MAX) ? now : Instant.EPOCH);
    if (until.isBefore(from)) {
      throw new ControlException(Kind.INVALID, "`since` time cannot be after `until` time");
    }
    return new DockerEvents(Filters.unchecked(request), from, until);
  }

  /// The change as one line of JSON; empty if it is not asked for.
  Optional<String> line(Change change) {
    var object = change.object();
    var type = object.kind().word();
    var attributes = attributes(change);
    boolean isWanted =
        KINDS.contains(type)
            && !change.time().isAfter(until)
            && filters.equal("type", type)
            && filters.equal("scope", "swarm")
            && filters.equal("event", change.action())
            && filters.labels("label", attributes)
            && OBJECTS.stream()
                .allMatch(name ->
                    filters.prefixed(name, object.id()) || filters.prefixed(name, object.name()));
    return isWanted ? Optional.of(line(change, type, attributes)) : Optional.empty();
  }

  private static String line(Change change, String type, SortedMap<String, String> attributes) {
    var named = new TreeMap<String, Value>();
    attributes.forEach((name, value) -> named.put(name, Value.of(value)));
    var time = change.time();
    return JsonText.write(
        Value.noFields()
            .with("Type", type)
            .with("Action", change.action())
            .with("Actor.ID", change.object().id())
            .with("Actor.Attributes", new Value.Fields(named))
            .with("scope", "swarm")
            .with("time", time.getEpochSecond())
            .with("timeNano", time.getEpochSecond() * 1_000_000_000L + time.getNano()));
  }

  /// The object's name, and in an update the old and new values that Docker reports.
  private static SortedMap<String, String> attributes(Change change) {
    var attributes = new TreeMap<String, String>();
    attributes.put("name", change.object().name());
    var before = change.before().map(DockerEvents::reported).orElseGet(TreeMap::new);
    if (!change.action().equals("update") || before.isEmpty()) {
      return attributes;
    }
    reported(change.object())
        .forEach((name, value) -> {
          var old = before.getOrDefault(name, "");
          if (!value.equals(old)) {
            attributes.put(name + ".new", value);
            if (!old.isEmpty()) {
              attributes.put(name + ".old", old);
            }
          }
        });
    return attributes;
  }

  private static SortedMap<String, String> reported(ClusterObject object) {
    var values = new TreeMap<String, String>();
    switch (object) {
      case Node node -> {
        values.put("availability", node.spec().availability().wire());
        values.put("role", node.spec().role().wire());
        values.put("state", node.status().state().wire());
      }
      case Service service -> {
        values.put("image", service.spec().taskTemplate().containerSpec().image());
        if (service.spec().mode().isReplicated()) {
          values.put("replicas", String.valueOf(service.spec().mode().replicas()));
        }
        service.updateStatus().ifPresent(update -> values.put("updatestate", update.state()));
      }
      default -> {}
    }
    return values;
  }
}
