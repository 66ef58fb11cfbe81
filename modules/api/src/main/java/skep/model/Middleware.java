package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;

/// A middleware that was imported from a file of Traefik. Routers refer to it as `NAME@file`.
///
/// @param id its name, in lower case
/// @param options named like Traefik's labels, in lower case: `ipallowlist.sourcerange`
@Json
public record Middleware(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Options") SortedMap<String, String> options)
    implements ClusterObject {
  public static final ObjectKind<Middleware> KIND =
      new ObjectKind<>("Middleware", "MIDDLEWARE", Middleware.class, Access.NONE);

  public Middleware {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    options = Fields.map(options);
  }

  /// `forwardauth`; Traefik allows only one.
  public List<String> types() {
    return TraefikLabels.names(options, "");
  }

  /// The labels that would define it, for {@link RouteLabels#read}.
  public SortedMap<String, String> asLabels() {
    return TraefikMiddlewares.labelsOf(this);
  }

  /// What it does to the routes that use it.
  ///
  /// @param shared the other middlewares of the swarm, for chains
  public Effect effect(SortedMap<String, String> shared) {
    return TraefikMiddlewares.effectOf(this, shared);
  }

  /// @param closed why its routes refuse all clients; empty: they do not
  /// @param notes what is not done as Traefik does it
  public record Effect(String closed, List<String> notes) {}

  @Override
  public ObjectKind<Middleware> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  /// Options may hold password hashes and tokens.
  @Override
  public Middleware redacted() {
    return new Middleware(id, version, updatedAt, Fields.map(null));
  }

  @Override
  public Middleware withVersion(Version version) {
    return new Middleware(id, version, updatedAt, options);
  }
}
