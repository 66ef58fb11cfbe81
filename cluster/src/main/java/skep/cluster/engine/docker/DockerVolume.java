package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.core.volumes.DriverOptions;
import skep.model.Fields;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;

/// A volume in Docker's API. docker-java's class lacks scope, creation time and size.
///
/// @param usage only in the response of `/system/df`
@Json
record DockerVolume(
    @Json.Property("Name") String name,
    @Json.Property("Driver") String driver,
    @Json.Property("Scope") String scope,
    @Json.Property("Mountpoint") String mountpoint,
    @Json.Property("CreatedAt") String createdAt,
    @Json.Property("Labels") Map<String, String> labels,
    @Json.Property("Options") Map<String, String> options,
    @Json.Property("UsageData") Optional<DiskUsage> usage) {
  private static final Pattern ANONYMOUS = Pattern.compile("[0-9a-f]{64}");

  DockerVolume {
    name = Fields.need(name, "Name");
    driver = Fields.text(driver);
    scope = Fields.text(scope);
    mountpoint = Fields.text(mountpoint);
    createdAt = Fields.text(createdAt);
    labels = Map.copyOf(Fields.or(labels, Map.of()));
    options = Map.copyOf(Fields.or(options, Map.of()));
    usage = Fields.option(usage);
  }

  /// Whether Docker chose this name.
  static boolean isAnonymous(String name) {
    return ANONYMOUS.matcher(name).matches();
  }

  boolean isPlugin() {
    return !driver.equals("local");
  }

  Storage storage() {
    return scope.equals("global") ? Storage.SHARED : Storage.of(driver, options, labels);
  }

  boolean reachesHost() {
    return DriverOptions.reachHost(new VolumeSpec(driver, new TreeMap<>(options), new TreeMap<>()));
  }

  /// The host directory of a volume with the option `o=bind`.
  Optional<String> boundDirectory() {
    var flags = List.of(options.getOrDefault("o", "").split(","));
    return !isPlugin() && (flags.contains("bind") || flags.contains("rbind"))
        ? Optional.ofNullable(options.get("device"))
        : Optional.empty();
  }

  /// @param size in bytes; negative if unknown
  @Json
  record DiskUsage(@Json.Property("Size") long size) {}

  /// The response of `/volumes`.
  @Json
  record Listing(@Json.Property("Volumes") List<DockerVolume> volumes) {
    Listing {
      volumes = Fields.list(volumes);
    }
  }
}
