package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.StoredFile.ConfigReference;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.SecretReference;
import skep.text.Value;

/// The container part of a task's spec, as in Docker's API.
///
/// @param command replaces the image's entrypoint; empty: the image's
/// @param args replaces the image's command; empty: the image's
/// @param env `KEY=value`; the last of several values counts
/// @param hosts `/etc/hosts` lines, `ip name`
/// @param privileges seccomp, AppArmor, SELinux and `NoNewPrivileges`
/// @param options settings of containers that Docker's services lack (skep's field), see {@link
///   ContainerOption}
/// @param hooks skep's field; empty without any
@Json
@RecordBuilder
public record ContainerSpec(
    @Json.Property("Image") String image,
    @Json.Property("Labels") SortedMap<String, String> labels,
    @Json.Property("Command") List<String> command,
    @Json.Property("Args") List<String> args,
    @Json.Property("Hostname") String hostname,
    @Json.Property("Env") List<String> env,
    @Json.Property("Dir") String dir,
    @Json.Property("User") String user,
    @Json.Property("Groups") List<String> groups,
    @Json.Property("Privileges") Value privileges,
    @Json.Property("TTY") boolean tty,
    @Json.Property("OpenStdin") boolean openStdin,
    @Json.Property("ReadOnly") boolean readOnly,
    @Json.Property("Mounts") List<Mount> mounts,
    @Json.Property("StopSignal") String stopSignal,
    @Json.Property("StopGracePeriod") Optional<Duration> stopGracePeriod,
    @Json.Property("Healthcheck") Optional<HealthConfig> healthcheck,
    @Json.Property("Hosts") List<String> hosts,
    @Json.Property("DNSConfig") Optional<DnsConfig> dnsConfig,
    @Json.Property("Init") Optional<Boolean> init,
    @Json.Property("Sysctls") SortedMap<String, String> sysctls,
    @Json.Property("CapabilityAdd") List<String> capabilityAdd,
    @Json.Property("CapabilityDrop") List<String> capabilityDrop,
    @Json.Property("Ulimits") List<Ulimit> ulimits,
    @Json.Property("OomScoreAdj") long oomScoreAdj,
    @Json.Property("Secrets") List<SecretReference> secrets,
    @Json.Property("Configs") List<ConfigReference> configs,
    @Json.Property("PullOptions") Optional<PullOptions> pullOptions,
    @Json.Property("SkepOptions") Value options,
    @Json.Property("SkepHooks") Optional<ContainerHooks> hooks)
    implements ContainerSpecBuilder.With {

  public ContainerSpec {
    image = Fields.text(image);
    labels = Fields.map(labels);
    command = Fields.list(command);
    args = Fields.list(args);
    hostname = Fields.text(hostname);
    env = Fields.list(env);
    dir = Fields.text(dir);
    user = Fields.text(user);
    groups = Fields.list(groups);
    privileges = Fields.part(privileges);
    mounts = Fields.list(mounts);
    stopSignal = Fields.text(stopSignal);
    stopGracePeriod = Fields.option(stopGracePeriod);
    healthcheck = Fields.option(healthcheck);
    hosts = Fields.list(hosts);
    dnsConfig = Fields.option(dnsConfig);
    init = Fields.option(init);
    sysctls = Fields.map(sysctls);
    capabilityAdd = Fields.list(capabilityAdd);
    capabilityDrop = Fields.list(capabilityDrop);
    ulimits = Fields.list(ulimits);
    secrets = Fields.list(secrets);
    configs = Fields.list(configs);
    pullOptions = Fields.option(pullOptions);
    options = Fields.part(options);
    hooks = Fields.option(hooks).filter(given -> given.all().findAny().isPresent());
  }

  public static final Duration DEFAULT_STOP_GRACE = Duration.ofSeconds(10);

  /// See `TaskTransfers.ATTACH_LABEL`.
  public static final String ATTACH_LABEL = "skep.run.attach";

  private static final Duration PRE_STOP_MIN = Duration.ofMinutes(1);

  /// A spec with an image and defaults for everything else.
  public static ContainerSpec ofImage(String image) {
    return ModelJson.read(ContainerSpec.class, "{}").withImage(image);
  }

  /// Whether a container with these labels belongs to a `run` whose output goes to its caller.
  public static boolean isAttached(Map<String, String> labels) {
    return labels.containsKey(ATTACH_LABEL);
  }

  /// All secrets and configs that the container has as files.
  public List<FileReference> files() {
    return secrets.isEmpty() && configs.isEmpty()
        ? List.of()
        : Stream.<FileReference>concat(secrets.stream(), configs.stream()).toList();
  }

  /// Time between the stop signal and SIGKILL.
  public Duration stopGrace() {
    return stopGracePeriod.orElse(DEFAULT_STOP_GRACE);
  }

  /// The time for all `pre_stop` hooks, which comes before the grace period; zero without any.
  public Duration preStopLimit() {
    return hooks.filter(given -> !given.preStop().isEmpty()).isPresent()
        ? Collections.max(List.of(stopGrace(), PRE_STOP_MIN))
        : Duration.ZERO;
  }

  /// A volume, bind mount or tmpfs of a container.
  ///
  /// @param type bind, volume, tmpfs or image
  /// @param source host path (bind), name of a volume or image; empty: anonymous volume
  /// @param target absolute path in the container
  /// @param volumeOptions with the volume's driver, labels and options; like the next three, as the
  ///   Engine reads them
  @Json
  @RecordBuilder
  public record Mount(
      @Json.Property("Type") String type,
      @Json.Property("Source") String source,
      @Json.Property("Target") String target,
      @Json.Property("ReadOnly") boolean readOnly,
      @Json.Property("VolumeOptions") Value volumeOptions,
      @Json.Property("BindOptions") Value bindOptions,
      @Json.Property("TmpfsOptions") Value tmpfsOptions,
      @Json.Property("ImageOptions") Value imageOptions)
      implements MountBuilder.With {

    public Mount {
      type = Fields.or(type, "volume");
      source = Fields.text(source);
      target = Fields.text(target);
      volumeOptions = Fields.part(volumeOptions);
      bindOptions = Fields.part(bindOptions);
      tmpfsOptions = Fields.part(tmpfsOptions);
      imageOptions = Fields.part(imageOptions);
    }

    /// A file or directory of the node, read-only.
    public static Mount ofFile(String source, String target) {
      var none = Value.nothing();
      return new Mount("bind", source, target, true, none, none, none, none);
    }

    public Mount withVolumeLabels(Map<String, Value> labels) {
      return withVolumeOptions(volumeOptions.with("Labels", new Value.Fields(labels)));
    }

    /// The options for each type of mount, absent ones too.
    public Stream<Value> options() {
      return Stream.of(volumeOptions, bindOptions, tmpfsOptions, imageOptions);
    }
  }

  /// Health check of a container. An empty test means the image's own check.
  ///
  /// @param test `["NONE"]`, `["CMD", args...]` or `["CMD-SHELL", line]`
  /// @param retries consecutive failures that make it unhealthy; 0: the engine's default
  @Json
  public record HealthConfig(
      @Json.Property("Test") List<String> test,
      @Json.Property("Interval") Optional<Duration> interval,
      @Json.Property("Timeout") Optional<Duration> timeout,
      @Json.Property("StartPeriod") Optional<Duration> startPeriod,
      @Json.Property("StartInterval") Optional<Duration> startInterval,
      @Json.Property("Retries") int retries) {

    public HealthConfig {
      test = Fields.list(test);
      interval = Fields.option(interval);
      timeout = Fields.option(timeout);
      startPeriod = Fields.option(startPeriod);
      startInterval = Fields.option(startInterval);
    }
  }

  /// Resolver settings of a container.
  @Json
  public record DnsConfig(
      @Json.Property("Nameservers") List<String> nameservers,
      @Json.Property("Search") List<String> search,
      @Json.Property("Options") List<String> options) {

    public DnsConfig {
      nameservers = Fields.list(nameservers);
      search = Fields.list(search);
      options = Fields.list(options);
    }
  }

  /// Credentials for pulling the image.
  ///
  /// @param registryAuth the base64 `X-Registry-Auth` document; a secret
  @Json
  public record PullOptions(@Json.Property("RegistryAuth") String registryAuth) {

    public PullOptions {
      registryAuth = Fields.text(registryAuth);
    }

    @Override
    public String toString() {
      return "PullOptions[registryAuth=***]";
    }
  }

  /// A ulimit of a container.
  @Json
  public record Ulimit(
      @Json.Property("Name") String name,
      @Json.Property("Soft") long soft,
      @Json.Property("Hard") long hard) {

    public Ulimit {
      name = Fields.text(name);
    }
  }
}
