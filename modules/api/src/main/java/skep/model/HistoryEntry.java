package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A change that somebody requested, or a failure. It has no values of secrets or variables.
///
/// @param time by the leader's clock; of repeated failures, the first
/// @param lastTime of repeated failures, the last
/// @param count how many failures the entry stands for; 1 for anything else
/// @param objectKind "service", "node", "secret" and so on, as in events
/// @param stack of the object; empty: none
/// @param nodes names of the nodes on which tasks failed
/// @param action `create`, `scale`, `task failed`, `down`; the list is open
/// @param details what differed, or the causes; for people
/// @param author of a change, or of the deployment that has this verdict
/// @param startedAt of the deployment that has this verdict, which is the time of its changes
@Json
@RecordBuilder
public record HistoryEntry(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("Time") Instant time,
    @Json.Property("LastTime") Instant lastTime,
    @Json.Property("Count") long count,
    @Json.Property("Type") EntryType type,
    @Json.Property("Kind") String objectKind,
    @Json.Property("Name") String name,
    @Json.Property("Stack") String stack,
    @Json.Property("Nodes") List<String> nodes,
    @Json.Property("Action") String action,
    @Json.Property("Details") List<String> details,
    @Json.Property("Author") Optional<Author> author,
    @Json.Property("StartedAt") Optional<Instant> startedAt)
    implements ClusterObject, HistoryEntryBuilder.With {
  public static final ObjectKind<HistoryEntry> KIND =
      new ObjectKind<>("HistoryEntry", "HISTORY_ENTRY", HistoryEntry.class, Access.HIDDEN);

  public HistoryEntry {
    id = Fields.text(id);
    version = Fields.or(version, Version.NONE);
    time = Fields.need(time, "Time");
    lastTime = Fields.or(lastTime, time);
    type = Fields.need(type, "Type");
    objectKind = Fields.text(objectKind);
    name = Fields.text(name);
    stack = Fields.text(stack);
    nodes = Fields.list(nodes);
    action = Fields.text(action);
    details = Fields.list(details);
    author = Fields.option(author);
    startedAt = Fields.option(startedAt);
  }

  /// An entry about `object` that is not stored yet.
  public static HistoryEntry of(
      Instant time, EntryType type, ClusterObject object, String action, List<String> details) {
    return HistoryEntryBuilder.builder()
        .time(time)
        .count(1)
        .type(type)
        .objectKind(object.kind().word())
        .name(object.name())
        .stack(object.stack())
        .action(action)
        .details(details)
        .build();
  }

  /// What an entry reports.
  public enum EntryType {
    /// Somebody requested it.
    CHANGE,
    FAILURE,
    /// The swarm noticed it, and it is not a failure: a node is back.
    INFO;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Who sent a request, according to the kernel of the node whose socket received it.
  ///
  /// @param user account of the client's process; empty: unknown
  /// @param login who became root, with `sudo` for example; empty: nobody, or unknown
  /// @param node name of that node
  /// @param key fingerprint of the key of a {@link User}, whose name is then `user`; empty: none
  /// @param person whom the client has named. Nothing verifies this, so it decides nothing, and is
  ///   shown only beside the rest
  @Json
  public record Author(
      @Json.Property("User") String user,
      @Json.Property("Login") String login,
      @Json.Property("Node") String node,
      @Json.Property("Key") String key,
      @Json.Property("Person") Optional<String> person) {
    private static final int PERSON_MAX = 32;

    public Author {
      key = Fields.text(key);
      person = Fields.option(person);
      user = Fields.text(user);
      login = Fields.text(login);
      node = Fields.text(node);
    }

    /// With the name that the client has sent, unless it adds nothing. It loses `@`, brackets and
    /// anything else by which it could pass for a verified identity.
    public Author claiming(String name) {
      var plain =
          name.replaceFirst("(?s)@.*", "").replaceAll("[^\\p{L}\\p{M}\\p{N}._'-]+", " ").strip();
      int[] kept = plain.codePoints().limit(PERSON_MAX).toArray();
      var claim = new String(kept, 0, kept.length).strip();
      boolean isNews = !List.of("", user, login).contains(claim);
      return new Author(user, login, node, key, isNews ? Optional.of(claim) : Optional.empty());
    }

    /// `ann@node1`, `ann@node1 as root`, or `ci (key SHA256:ab12cd34)`. With a person, `bob as
    /// root@node1` or `bob via ops@node1 as root`.
    public String text() {
      return person.map(name -> name + (login.isEmpty() ? " as " : " via ")).orElse("")
          + verified();
    }

    private String verified() {
      if (!key.isEmpty()) {
        return "%s (key %s)".formatted(user, key.substring(0, Math.min(key.length(), 15)));
      }
      return login.isEmpty()
          ? (user.isEmpty() ? "unknown" : user) + "@" + node
          : login + "@" + node + " as " + user;
    }

    /// Returns an author who has an account on the node, and no user's key.
    public static Author of(String user, String login, String node) {
      return new Author(user, login, node, "", Optional.empty());
    }
  }

  /// The author for people; empty unless this is a change or a verdict.
  public String who() {
    return author.map(Author::text).orElse("");
  }

  /// Whether the entry is about the object or stack with this name, or about tasks on this node.
  public boolean isAbout(String subject) {
    return name.equals(subject) || stack.equals(subject) || nodes.contains(subject);
  }

  @Override
  public Instant updatedAt() {
    return lastTime;
  }

  @Override
  public ObjectKind<HistoryEntry> kind() {
    return KIND;
  }

  @Override
  public HistoryEntry withVersion(Version version) {
    return HistoryEntryBuilder.With.super.withVersion(version);
  }
}
