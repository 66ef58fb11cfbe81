package skep.cluster.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The Compose project `shop` and its releases, each in a directory of its own. The seed chooses
/// the project's settings, which all releases share, and how each image behaves.
final class SimProject {
  static final String DB = "db";
  static final String MIGRATE = "migrate";
  static final String API = "api";
  static final String WEB = "web";
  static final List<String> SERVICES = List.of(DB, MIGRATE, API, WEB);

  /// A memory limit in bytes.
  static final long AMPLE_MEMORY = 1L << 30;

  private static final Map<String, List<String>> DEPENDENCIES =
      Map.of(
          DB,
          List.of(),
          MIGRATE,
          List.of(DB),
          API,
          List.of(DB, MIGRATE),
          WEB,
          List.of(MIGRATE, API));

  private static final String HEALTH_CHECK =
      "healthcheck: {test: [CMD, check], interval: 2s, retries: 3}";

  private final Path root;
  private final Random random;
  private final List<Release> releases = new ArrayList<>();
  private final Map<String, Quality> qualities = new TreeMap<>();
  private final List<String> givenImages = new ArrayList<>();

  /// The `failure_action` of the services that name one.
  private final Map<String, String> failureActions = new TreeMap<>();

  private final boolean isWebSlowToStop;
  private final boolean hasRoute;
  private final int apiReplicas;
  private final int webReplicas;
  private final SortedSet<String> usersOfVariable = new TreeSet<>(List.of(WEB));

  enum Quality {
    GOOD,
    CRASHES,
    NEVER_HEALTHY,
    /// Passes its trial, and then crashes again and again, unless it has [#AMPLE_MEMORY].
    CRASHES_LATER,
    /// Is healthy, and fails half of its requests.
    FAILS_REQUESTS,
    /// The same, except for the requests for its URL, which only visitors' requests reveal.
    FAILS_VISITORS;

    boolean failsVisitors() {
      return this == FAILS_REQUESTS || this == FAILS_VISITORS;
    }
  }

  /// @param images by service
  record Release(int number, Path directory, SortedMap<String, String> images) {
    String image(String service) {
      return images.getOrDefault(service, "");
    }
  }

  /// @param hasRoute whether web has one
  /// @param pauses whether failed updates of web, and perhaps of api, are to pause
  SimProject(Path root, Random random, boolean hasRoute, boolean pauses) {
    this.hasRoute = hasRoute;
    this.root = root;
    this.random = random;
    if (pauses) {
      List.of(API, WEB).forEach(service -> failureActions.put(service, "pause"));
    }
    if (random.nextBoolean()) {
      failureActions.put(API, "rollback");
    }
    isWebSlowToStop = random.nextInt(3) == 0;
    apiReplicas = 1 + random.nextInt(2);
    webReplicas = 1 + random.nextInt(2);
    for (var service : List.of(MIGRATE, API)) {
      if (random.nextInt(3) == 0) {
        usersOfVariable.add(service);
      }
    }
  }

  static String fullName(String service) {
    return "shop_" + service;
  }

  static String shortName(String fullName) {
    return fullName.substring(fullName.indexOf('_') + 1);
  }

  static List<String> dependencies(String service) {
    return DEPENDENCIES.getOrDefault(service, List.of());
  }

  static SortedSet<String> withDependencies(Collection<String> services) {
    var all = new TreeSet<>(services);
    services.forEach(service -> all.addAll(withDependencies(dependencies(service))));
    return all;
  }

  Quality quality(String image) {
    return qualities.getOrDefault(image, Quality.GOOD);
  }

  boolean isSlowToStop(String service) {
    return service.equals(WEB) && isWebSlowToStop;
  }

  /// By the manual's table of update orders.
  boolean startsFirst(String service, long replicas) {
    return service.equals(WEB) || (service.equals(API) && replicas > 1);
  }

  /// Whether a failed version of the service is to be taken back.
  boolean takesBack(String service) {
    return List.of(API, WEB).contains(service) && !"pause".equals(failureActions.get(service));
  }

  /// A new image that is in no release, for a command to give to the service.
  String imageByCommand(String service, Quality quality) {
    var image = service + ":" + (101 + givenImages.size());
    givenImages.add(image);
    qualities.put(image, quality);
    return image;
  }

  List<Release> releases() {
    return releases;
  }

  /// A release in which every image is new and good.
  Release goodRelease() {
    var images = new TreeMap<String, String>();
    SERVICES.forEach(service -> images.put(service, newImage(service)));
    return write(images);
  }

  /// A release that changes some images of the last one, and may break one.
  Release nextRelease() {
    var images = new TreeMap<>(releases.getLast().images());
    images.replaceAll((service, image) ->
        quality(image) != Quality.GOOD || random.nextInt(10) < (service.equals(DB) ? 1 : 8)
            ? newImage(service)
            : image);
    if (random.nextInt(5) < 2) {
      var broken = List.of(DB, MIGRATE, MIGRATE, API, API, API, WEB, WEB).get(random.nextInt(8));
      boolean crashes = random.nextBoolean() || broken.equals(MIGRATE);
      images.put(broken, newImage(broken));
      qualities.put(newImage(broken), crashes ? Quality.CRASHES : Quality.NEVER_HEALTHY);
    }
    return write(images);
  }

  /// A release in which every image is new, and the migration crashes.
  Release brokenMigration() {
    qualities.put(newImage(MIGRATE), Quality.CRASHES);
    return goodRelease();
  }

  boolean hasRoute() {
    return hasRoute;
  }

  /// A release that changes web, which stays healthy.
  Release webRelease(Quality quality) {
    var images = new TreeMap<>(releases.getLast().images());
    images.replaceAll((service, image) ->
        quality(image) != Quality.GOOD || service.equals(WEB) ? newImage(service) : image);
    qualities.put(newImage(WEB), quality);
    return write(images);
  }

  private String newImage(String service) {
    return service + ":" + (releases.size() + 1);
  }

  private Release write(SortedMap<String, String> images) {
    int number = releases.size() + 1;
    var release = new Release(number, root.resolve("r" + number), images);
    try {
      Files.createDirectories(release.directory());
      Files.writeString(release.directory().resolve("compose.yaml"), composeFile(release));
      Files.writeString(release.directory().resolve("key"), "first");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    releases.add(release);
    return release;
  }

  private String composeFile(Release release) {
    var text =
        new StringBuilder(
            "name: shop\nvolumes: {data: {}}\nsecrets: {key: {file: key}}\nservices:\n");
    for (var service : SERVICES) {
      text.append("  %s:\n    image: %s\n".formatted(service, release.image(service)));
      settings(service).forEach(line -> text.append("    ").append(line).append('\n'));
    }
    return text.toString();
  }

  private List<String> settings(String service) {
    var lines = new ArrayList<String>();
    if (usersOfVariable.contains(service)) {
      lines.add("environment: [\"LEVEL=${LEVEL:-0}\"]");
    }
    if (service.equals(DB)) {
      lines.add("volumes: [\"data:/data\"]");
    } else {
      lines.add(
          dependencies(service).stream()
              .map(other ->
                  "%s: {condition: service_%s}"
                      .formatted(
                          other, other.equals(MIGRATE) ? "completed_successfully" : "healthy"))
              .collect(Collectors.joining(", ", "depends_on: {", "}")));
    }
    if (service.equals(WEB) && hasRoute) {
      lines.add("labels: {skep.route.shop.test: 80/http}");
      lines.add("secrets: [key]");
    }
    if (isSlowToStop(service)) {
      lines.add("stop_grace_period: 10m");
    }
    if (!service.equals(MIGRATE)) {
      lines.add(HEALTH_CHECK);
      // A route for maintenance. `up` sends no request to check a redirect.
      var route =
          service.equals(WEB) ? ", skep.route.www.shop.test: 'redirect=shop.test,tls=off'" : "";
      lines.add(
          "deploy: {labels: {skep.compose.start-timeout: 15s%s}%s}"
              .formatted(route, deploy(service)));
    }
    return lines;
  }

  private String deploy(String service) {
    var action = Optional.ofNullable(failureActions.get(service)).map("failure_action: "::concat);
    return switch (service) {
      case API ->
          ", replicas: " + apiReplicas + action.map(", update_config: {%s}"::formatted).orElse("");
      case WEB ->
          ", replicas: %d, update_config: {order: start-first%s}"
              .formatted(webReplicas, action.map(", "::concat).orElse(""));
      default -> "";
    };
  }

  /// The settings and the releases, as comments of a script.
  String describe() {
    var text =
        new StringBuilder(
            "# api: %d replicas; web: %d replicas%s; failure_action: %s; LEVEL is used by %s\n"
                .formatted(
                    apiReplicas,
                    webReplicas,
                    (isWebSlowToStop ? ", slow to stop" : "") + (hasRoute ? ", with a route" : ""),
                    failureActions,
                    usersOfVariable));
    for (var release : releases) {
      text.append("# r").append(release.number()).append(':');
      for (var service : SERVICES) {
        var image = release.image(service);
        text.append(' ').append(image);
        text.append(quality(image) == Quality.GOOD ? "" : " (" + quality(image) + ")");
      }
      text.append('\n');
    }
    givenImages.forEach(image -> text.append("# %s (%s)\n".formatted(image, quality(image))));
    return text.toString();
  }
}
