package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.text.ImageName;

/// What a {@link User} below the role admin may use. Each list is sorted.
///
/// @param stacks names, or prefixes such as `shop-pr-*`
/// @param hosts host names of routes. A `*` at the end of the first label stands for the rest of
///   that label: `*.example.com`, `pr-*.example.com`
/// @param images repositories with any tag (`nginx`), one tag (`nginx:1.27`), or prefixes that end
///   in `/` or `*`
/// @param ports published ports or ranges, such as `8080` or `9000-9099/udp`; TCP and UDP unless
///   one is named
/// @param networks networks of others: names or prefixes
@Json
public record UserGrants(
    @Json.Property("Stacks") List<String> stacks,
    @Json.Property("Hosts") List<String> hosts,
    @Json.Property("Images") List<String> images,
    @Json.Property("Ports") List<String> ports,
    @Json.Property("Networks") List<String> networks) {
  public static final UserGrants NONE =
      new UserGrants(List.of(), List.of(), List.of(), List.of(), List.of());

  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}\\*?|\\*");
  private static final Pattern HOST =
      Pattern.compile("[a-z0-9_-]{1,63}|([a-z0-9_-]{1,63}\\*?|\\*)(\\.[a-z0-9_-]{1,63}){1,20}");
  private static final Pattern PORTS = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?(?:/(tcp|udp))?");

  public UserGrants {
    stacks = sorted(stacks);
    hosts = sorted(Fields.list(hosts).stream().map(UserGrants::lowerCase).toList());
    images = sorted(images);
    ports = sorted(ports);
    networks = sorted(networks);
  }

  private static List<String> sorted(@Nullable List<String> given) {
    return Fields.list(given).stream().distinct().sorted().toList();
  }

  private static String lowerCase(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  /// False for the empty name, which objects outside of stacks have.
  public boolean hasStack(String stack) {
    return stacks.stream().anyMatch(grant -> isNamed(grant, stack));
  }

  public boolean hasNetwork(String name) {
    return networks.stream().anyMatch(grant -> isNamed(grant, name));
  }

  private static boolean isNamed(String grant, String name) {
    return grant.endsWith("*")
        ? !name.isEmpty() && name.startsWith(grant.substring(0, grant.length() - 1))
        : grant.equals(name);
  }

  /// @param host of a route. The wildcard `*.example.com` needs that very grant
  public boolean hasHost(String host) {
    var asked = lowerCase(host).split("\\.", 2);
    return hosts.stream()
        .map(grant -> grant.split("\\.", 2))
        .anyMatch(grant ->
            grant.length == asked.length
                && isNamed(grant[0], asked[0])
                && (grant.length == 1 || grant[1].equals(asked[1])));
  }

  /// @param image in any form that Docker takes, with or without tag and digest
  public boolean hasImage(String image) {
    return ImageName.isValid(image)
        && images.stream().anyMatch(grant -> isImage(grant, qualified(ImageName.complete(image))));
  }

  private static boolean isImage(String grant, String image) {
    if (grant.equals("*") || grant.matches("docker\\.io/\\*?")) {
      return image.startsWith(grant.replace("*", ""));
    }
    if (isPrefix(grant)) {
      // The letter makes the prefix a name, so that its registry is found as for any image.
      var name = qualified(grant.replace("*", "") + "x");
      return image.startsWith(name.substring(0, name.length() - 1));
    }
    var name = qualified(grant);
    boolean isRepository = !name.substring(name.lastIndexOf('/')).contains(":");
    // A digest overrides the tag before it, so a granted tag opens its repository to digests.
    return image.equals(name)
        || image.startsWith(name + "@")
        || (isRepository && image.startsWith(name + ":"));
  }

  private static boolean isPrefix(String grant) {
    return grant.endsWith("/") || grant.endsWith("*");
  }

  /// With its registry: `nginx` is `docker.io/library/nginx`.
  private static String qualified(String image) {
    var name = image.replaceFirst("^(?:index\\.)?docker\\.io/", "");
    return ImageName.registry(name).equals("docker.io")
        ? "docker.io/" + (name.contains("/") ? "" : "library/") + name
        : name;
  }

  /// @param protocol `tcp` or `udp`
  public boolean hasPort(int port, String protocol) {
    return ports.stream()
        .flatMap(grant -> Range.of(grant).stream())
        .anyMatch(range -> range.has(port, protocol));
  }

  /// @param protocol empty: any
  private record Range(int first, int last, String protocol) {
    static Optional<Range> of(String grant) {
      var parts = PORTS.matcher(grant);
      if (!parts.matches()) {
        return Optional.empty();
      }
      int first = Integer.parseInt(parts.group(1));
      int last = Integer.parseInt(Fields.or(parts.group(2), parts.group(1)));
      return first >= 1 && first <= last && last <= 65_535
          ? Optional.of(new Range(first, last, Fields.text(parts.group(3))))
          : Optional.empty();
    }

    boolean has(int port, String asked) {
      return port >= first && port <= last && (protocol.isEmpty() || protocol.equals(asked));
    }
  }

  /// Those that mean something for this role.
  public UserGrants usableBy(User.UserRole role) {
    return switch (role) {
      case VIEW -> new UserGrants(stacks, List.of(), List.of(), List.of(), List.of());
      case DEPLOY -> this;
      case ADMIN -> NONE;
    };
  }

  /// The first malformed grant, with an example of a valid one.
  public Optional<String> fault() {
    return Stream.of(
            invalid("stack", stacks, NAME.asMatchPredicate(), "shop or 'shop-pr-*'"),
            invalid("host", hosts, HOST.asMatchPredicate(), "example.com or 'pr-*.example.com'"),
            invalid("image", images, UserGrants::isImageGrant, "nginx or ghcr.io/shop/"),
            invalid("port", ports, text -> Range.of(text).isPresent(), "8080 or 9000-9099/udp"),
            invalid("network", networks, NAME.asMatchPredicate(), "proxy or 'shared-*'"))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static boolean isImageGrant(String grant) {
    return ImageName.isValid(isPrefix(grant) ? grant.replaceFirst("\\*$", "") + "x" : grant);
  }

  private static Optional<String> invalid(
      String what, List<String> grants, Predicate<String> isValid, String example) {
    return grants.stream()
        .filter(isValid.negate())
        .findFirst()
        .map(grant -> "invalid %s \"%s\" (example: %s)".formatted(what, grant, example));
  }
}
