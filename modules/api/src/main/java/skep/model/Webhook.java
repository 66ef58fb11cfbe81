package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;

/// The web address that receives notices about the swarm, with the notices that it has not received
/// yet. There is one at most. The API never returns it, because such addresses are secrets.
///
/// @param url a secret
/// @param revision of the state whose finished updates the receiver knows of
/// @param troubles that the receiver knows of, by subject: `service/ID` -> `failing`
/// @param waiting notices, oldest first
/// @param problem why notices do not arrive; empty while they do, and during the first retries
@Json
@RecordBuilder
public record Webhook(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("URL") String url,
    @Json.Property("Revision") long revision,
    @Json.Property("Troubles") SortedMap<String, String> troubles,
    @Json.Property("Waiting") List<Notice> waiting,
    @Json.Property("Problem") String problem)
    implements ClusterObject, WebhookBuilder.With {
  public static final ObjectKind<Webhook> KIND =
      new ObjectKind<>("Webhook", "WEBHOOK", Webhook.class, Access.HIDDEN);

  public static final String ID = "webhook";

  /// The event of the first notice, which shows that notices arrive.
  public static final String SET_EVENT = "webhook-set";

  /// Limit of waiting notices. The oldest are dropped beyond it.
  public static final int WAITING_MAX = 100;

  public Webhook {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    url = Fields.need(url, "URL");
    troubles = Fields.map(troubles);
    waiting = Fields.list(waiting);
    problem = Fields.text(problem);
  }

  /// A message for people and programs, in the form in which it is sent.
  ///
  /// @param text the whole message; Slack and programs like it show this field
  /// @param id the same when the notice is sent again
  /// @param swarm id of the swarm
  /// @param event `failing`, `updated`, `down` ...
  /// @param kind of the object: `service`, `node`, `certificate` or `swarm`
  /// @param object id of the object
  /// @param name of the object
  @Json
  public record Notice(
      @Json.Property("text") String text,
      @Json.Property("id") String id,
      @Json.Property("time") Instant time,
      @Json.Property("swarm") String swarm,
      @Json.Property("event") String event,
      @Json.Property("kind") String kind,
      @Json.Property("object") String object,
      @Json.Property("name") String name) {

    public Notice {
      text = Fields.text(text);
      id = Fields.need(id, "id");
      time = Fields.or(time, Instant.EPOCH);
      swarm = Fields.text(swarm);
      event = Fields.text(event);
      kind = Fields.text(kind);
      object = Fields.text(object);
      name = Fields.text(name);
    }
  }

  /// @param revision of the state now
  public static Webhook of(String url, Instant now, long revision) {
    return new Webhook(ID, Version.NONE, now, url, revision, Fields.map(null), List.of(), "");
  }

  /// The part of an address that is not secret: `https://hooks.slack.com/...`. Tokens are in the
  /// user name, the path or the query.
  public static String shown(String url) {
    int host = url.indexOf("://") + 3;
    int end = host;
    while (end < url.length() && "/?#".indexOf(url.charAt(end)) < 0) {
      end++;
    }
    boolean hasMore = end < url.length() && !url.substring(end).equals("/");
    var authority = url.substring(host, end);
    return url.substring(0, host)
        + authority.substring(authority.lastIndexOf('@') + 1)
        + (hasMore ? "/..." : "");
  }

  public Webhook withMore(List<Notice> notices) {
    var all = new ArrayList<>(waiting);
    all.addAll(notices);
    return withWaiting(all.subList(Math.max(0, all.size() - WAITING_MAX), all.size()));
  }

  /// @param received ids of notices
  public Webhook without(Collection<String> received) {
    return withWaiting(waiting.stream().filter(notice -> !received.contains(notice.id())).toList());
  }

  @Override
  public ObjectKind<Webhook> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public Webhook redacted() {
    return withUrl(shown(url));
  }

  @Override
  public Webhook withVersion(Version version) {
    return WebhookBuilder.With.super.withVersion(version);
  }

  @Override
  public String toString() {
    return "Webhook[%s, %d waiting]".formatted(shown(url), waiting.size());
  }
}
