package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The current release of a project, if it can be blamed for trouble: it is no rollback, and there
/// is a good release to return to. Part of the swarm's status.
///
/// @param name its number and commit: `4 (1a2b3c4)`
/// @param goodFrom when the good release was deployed
/// @param since when the good release was left
/// @param judgedAt when its rollout ended; absent while that runs
/// @param services names of the services that differ from the good release
/// @param unproven those of them whose rollout has not succeeded
/// @param newImages those of them that have another image
/// @param inheriting those of them that have an image or a value of an earlier, blamed release
/// @param brokenUrls those that responded well to the leader before the release, have failed its
///   check, and still fail: `https://shop.example`, `port 8080`
@Json
public record SuspectRelease(
    @Json.Property("Stack") String stack,
    @Json.Property("Name") String name,
    @Json.Property("GoodFrom") Instant goodFrom,
    @Json.Property("Since") Instant since,
    @Json.Property("JudgedAt") Optional<Instant> judgedAt,
    @Json.Property("Services") List<String> services,
    @Json.Property("Unproven") List<String> unproven,
    @Json.Property("NewImages") List<String> newImages,
    @Json.Property("Inheriting") List<String> inheriting,
    @Json.Property("BrokenUrls") List<String> brokenUrls) {
  public SuspectRelease {
    judgedAt = Fields.option(judgedAt);
    services = Fields.list(services);
    unproven = Fields.list(unproven);
    newImages = Fields.list(newImages);
    inheriting = Fields.list(inheriting);
    brokenUrls = Fields.list(brokenUrls);
  }

  /// Whether the route with this host name and path is among the broken URLs.
  public boolean hasBrokenRoute(String route) {
    return brokenUrls.contains("http://" + route) || brokenUrls.contains("https://" + route);
  }

  /// The same for a published TCP port.
  public boolean hasBrokenPort(int published) {
    return brokenUrls.contains("port " + published);
  }
}
