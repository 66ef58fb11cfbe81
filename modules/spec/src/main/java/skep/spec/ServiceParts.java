package skep.spec;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import skep.model.Volume;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.KeyValue;
import skep.text.Value;

/// Parts of service specs in Docker's JSON. Methods that take one text read the syntax of Docker's
/// flags; what is empty is left out, as Go does.
public final class ServiceParts {
  private static final long CPU_MIN_NANOS = 1_000_000;
  private static final long MEMORY_MIN_BYTES = 4 << 20;
  private static final long HEALTH_MIN_NANOS = 1_000_000;
  private static final int READABLE = 0444;
  private static final List<String> MOUNT_TYPES = List.of("bind", "volume", "tmpfs", "image");

  private ServiceParts() {}

  // amounts

  public static Value duration(String text) {
    var duration = GoDuration.parse(text);
    if (duration.isNegative()) {
      throw new IllegalArgumentException("a duration cannot be negative");
    }
    return Value.of(duration.toNanos());
  }

  /// A time of a health check; Docker refuses very short ones.
  public static Value healthTime(String text) {
    var nanos = duration(text);
    if (nanos.isTrue() && nanos.number() < HEALTH_MIN_NANOS) {
      throw new IllegalArgumentException("cannot be less than 1ms");
    }
    return nanos;
  }

  public static Value cpus(String text) {
    long nanos = Cpus.parseNanos(text);
    if (nanos > 0 && nanos < CPU_MIN_NANOS) {
      throw new IllegalArgumentException(
          "invalid cpu value %s: Must be at least 0.001".formatted(Cpus.format(nanos)));
    }
    return Value.of(nanos);
  }

  public static Value size(String text) {
    return Value.of(ByteSize.parse(text));
  }

  /// The memory of a container.
  public static Value memory(String text) {
    long bytes = ByteSize.parse(text);
    if (bytes > 0 && bytes < MEMORY_MIN_BYTES) {
      throw new IllegalArgumentException(
          "invalid memory value %d: Must be at least 4MiB".formatted(bytes));
    }
    return Value.of(bytes);
  }

  // parts of containers

  /// `net_admin` is `CAP_NET_ADMIN`; `ALL` stays.
  public static String capability(String text) {
    var name = text.strip().toUpperCase(Locale.ROOT);
    return name.equals("ALL") || name.startsWith("CAP_") ? name : "CAP_" + name;
  }

  /// `host:ip` as a line of `/etc/hosts`.
  public static Value host(String text) {
    int colon = text.indexOf(':');
    if (colon <= 0 || colon == text.length() - 1) {
      throw new IllegalArgumentException("bad format for add-host: \"" + text + "\"");
    }
    return Value.of(text.substring(colon + 1) + " " + text.substring(0, colon));
  }

  /// `nofile=1024:2048`; the hard limit is the soft one unless given.
  public static Value ulimit(String text) {
    int equals = text.indexOf('=');
    var amounts = text.substring(equals + 1).split(":", -1);
    if (equals <= 0) {
      throw new IllegalArgumentException("invalid ulimit argument: " + text);
    }
    if (amounts.length > 2) {
      throw new IllegalArgumentException("too many limit value arguments - " + text);
    }
    try {
      long soft = Long.parseLong(amounts[0]);
      long hard = amounts.length == 2 ? Long.parseLong(amounts[1]) : soft;
      return ulimit(text.substring(0, equals), soft, hard);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("invalid ulimit argument: " + text, e);
    }
  }

  /// @param hard -1: unlimited
  public static Value ulimit(String name, long soft, long hard) {
    if (hard != -1 && soft > hard) {
      throw new IllegalArgumentException(
          "ulimit soft limit must be less than or equal to hard limit: %d > %d"
              .formatted(soft, hard));
    }
    return Value.noFields().with("Name", name).with("Hard", hard).with("Soft", soft);
  }

  /// `gpu=2`, an amount of a resource that nodes have.
  public static Value genericResource(String text) {
    int equals = text.indexOf('=');
    var amount = text.substring(equals + 1);
    if (equals <= 0 || !amount.matches("\\d{1,9}")) {
      throw new IllegalArgumentException("'%s' is not RESOURCE=NUMBER".formatted(text));
    }
    return Value.noFields()
        .with(
            "DiscreteResourceSpec",
            Value.noFields()
                .with("Kind", text.substring(0, equals))
                .with("Value", Long.parseLong(amount)));
  }

  /// `type=bind,source=/a,target=/b,readonly`.
  public static Value mount(String text) {
    var type = "volume";
    var source = "";
    var target = "";
    boolean isReadOnly = false;
    var options = Value.noFields();
    for (var field : KeyValue.list(text)) {
      switch (field.key()) {
        case "readonly", "ro" -> isReadOnly = field.isOn();
        case "type" -> type = field.needed().toLowerCase(Locale.ROOT);
        case "source", "src" -> source = field.needed();
        case "target", "dst", "destination" -> target = field.needed();
        default -> options = mountOption(options, field);
      }
    }
    if (!MOUNT_TYPES.contains(type)) {
      throw new IllegalArgumentException(
          "mount type %s is not supported by skep yet (use %s)"
              .formatted(type, String.join(", ", MOUNT_TYPES)));
    }
    var mount = mount(type, source, target, isReadOnly);
    for (var option : options.fields().entrySet()) {
      var kind = option.getKey().replace("Options", "").toLowerCase(Locale.ROOT);
      if (!kind.equals("consistency") && !kind.equals(type)) {
        throw new IllegalArgumentException(
            "cannot mix '%s-*' options with mount type '%s'".formatted(kind, type));
      }
      mount = mount.with(option.getKey(), option.getValue());
    }
    return mount;
  }

  private static Value mountOption(Value options, KeyValue field) {
    return switch (field.key()) {
      case "consistency" -> options.with("Consistency", field.needed());
      case "bind-propagation" -> options.with("BindOptions.Propagation", field.needed());
      case "bind-nonrecursive" -> options.with("BindOptions.NonRecursive", field.isOn());
      case "bind-recursive" -> recursive(options, field.needed());
      case "bind-create-src" -> options.with("BindOptions.CreateMountpoint", field.isOn());
      case "volume-driver" -> options.with("VolumeOptions.DriverConfig.Name", field.needed());
      case "volume-opt" -> pair(options, "VolumeOptions.DriverConfig.Options", field.needed());
      case "volume-label" -> pair(options, "VolumeOptions.Labels", field.needed());
      case "volume-scratch" ->
          pair(options, "VolumeOptions.Labels", Volume.SCRATCH_LABEL + "=" + field.isOn());
      case "volume-nocopy" -> options.with("VolumeOptions.NoCopy", field.isOn());
      case "volume-subpath" -> options.with("VolumeOptions.Subpath", field.needed());
      case "image-subpath" -> options.with("ImageOptions.Subpath", field.needed());
      case "tmpfs-size" -> options.with("TmpfsOptions.SizeBytes", size(field.needed()));
      case "tmpfs-opt" ->
          options.with(
              "TmpfsOptions", TmpfsOptions.with(options.get("TmpfsOptions"), field.needed()));
      case "tmpfs-mode" -> options.with("TmpfsOptions.Mode", octal(field.needed()));
      default ->
          throw new IllegalArgumentException(
              "unexpected key '%s' in '%s'".formatted(field.key(), field.key()));
    };
  }

  /// Adds `a=b` to the object at `path`. The name may contain dots.
  private static Value pair(Value options, String path, String text) {
    int equals = text.indexOf('=');
    Map<String, Value> all = new LinkedHashMap<>(options.at(path).fields());
    all.put(
        equals < 0 ? text : text.substring(0, equals),
        Value.of(equals < 0 ? "" : text.substring(equals + 1)));
    return options.with(path, new Value.Fields(all));
  }

  private static long octal(String text) {
    try {
      return Long.parseLong(text, 8);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("invalid value for tmpfs-mode: " + text, e);
    }
  }

  /// A bind mount with or without the mounts below its source.
  ///
  /// @param how `enabled`, `disabled`, `writable` or `readonly`
  public static Value recursive(Value mount, String how) {
    return switch (how) {
      case "enabled" -> mount;
      case "disabled" -> mount.with("BindOptions.NonRecursive", true);
      case "writable" -> mount.with("BindOptions.ReadOnlyNonRecursive", true);
      case "readonly" -> mount.with("BindOptions.ReadOnlyForceRecursive", true);
      default ->
          throw new IllegalArgumentException(
              "invalid value for bind-recursive: %s (must be \"enabled\", \"disabled\", \"writable\","
                      .formatted(how)
                  + " or \"readonly\")");
    };
  }

  /// A tmpfs as in `docker run --tmpfs`: `/run:size=64m,mode=1777,exec,uid=1000`.
  public static Value tmpfs(String text) {
    var parts = text.split(":", 2);
    var options = Value.noFields();
    boolean isReadOnly = false;
    for (var option : parts.length < 2 ? List.<String>of() : List.of(parts[1].split(","))) {
      if (option.equals("ro") || option.equals("rw")) {
        isReadOnly = option.equals("ro");
      } else if (option.startsWith("size=") && !option.endsWith("%")) {
        options = options.with("SizeBytes", size(option.substring("size=".length())));
      } else if (option.matches("mode=0*[1-7][0-7]{0,3}")) {
        options = options.with("Mode", octal(option.substring("mode=".length())));
      } else if (!option.isEmpty()) {
        options = TmpfsOptions.with(options, option);
      }
    }
    return mount("tmpfs", "", parts[0], isReadOnly).withFilled("TmpfsOptions", options);
  }

  /// @param source empty for a tmpfs or an anonymous volume
  public static Value mount(String type, String source, String target, boolean isReadOnly) {
    if (target.isEmpty()) {
      throw new IllegalArgumentException("target is required");
    }
    if (source.isEmpty() && !type.equals("volume") && !type.equals("tmpfs")) {
      throw new IllegalArgumentException("source is required when specifying mount type " + type);
    }
    if (!source.isEmpty() && type.equals("tmpfs")) {
      throw new IllegalArgumentException("cannot specify source for mount type tmpfs");
    }
    return Value.noFields()
        .with("Type", type)
        .withFilled("Source", Value.of(source))
        .with("Target", target)
        .withFilled("ReadOnly", Value.of(isReadOnly));
  }

  /// `password`, or `source=site,target=/etc/site.conf,mode=0440`.
  ///
  /// @param kind `Secret` or `Config`
  public static Value file(String kind, String text) {
    if (!text.contains("=") && !text.contains(",")) {
      return file(kind, text, "", "", "", Value.nothing());
    }
    var source = "";
    var target = "";
    var uid = "";
    var gid = "";
    var mode = Value.nothing();
    for (var field : KeyValue.list(text)) {
      var value = field.needed();
      switch (field.key()) {
        case "source", "src" -> source = value;
        case "target" -> target = value;
        case "uid" -> uid = value;
        case "gid" -> gid = value;
        case "mode" -> mode = Value.of(mode(value));
        default ->
            throw new IllegalArgumentException(
                "invalid field in %s request: %s"
                    .formatted(kind.toLowerCase(Locale.ROOT), field.key()));
      }
    }
    return file(kind, source, target, uid, gid, mode);
  }

  /// A secret or config as a file of containers. The server finds its id.
  ///
  /// @param kind `Secret` or `Config`
  /// @param target empty: named like the source
  /// @param uid empty: root; likewise `gid`
  /// @param mode nothing: everyone in the container may read it
  public static Value file(
      String kind, String source, String target, String uid, String gid, Value mode) {
    if (source.isEmpty()) {
      throw new IllegalArgumentException("source is required");
    }
    var file =
        Value.noFields()
            .with("Name", target.isEmpty() ? source : target)
            .with("UID", uid.isEmpty() ? "0" : uid)
            .with("GID", gid.isEmpty() ? "0" : gid)
            .with("Mode", mode.isPresent() ? mode : Value.of(READABLE));
    return Value.noFields().with("File", file).with(kind + "Name", source);
  }

  /// As in Docker, octal begins with 0.
  private static int mode(String text) {
    try {
      return Integer.decode(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("invalid mode specified: " + text, e);
    }
  }

  // where tasks run, and their networks

  /// `app`, or `name=app,alias=www,driver-opt=key=value`.
  public static Value network(String text) {
    if (!text.contains("=")) {
      return network(text, List.of(), Value.nothing());
    }
    var name = "";
    var aliases = new ArrayList<String>();
    Map<String, Value> options = new LinkedHashMap<>();
    for (var field : KeyValue.list(text.toLowerCase(Locale.ROOT))) {
      var value = field.value().strip();
      switch (field.key()) {
        case "name" -> name = value;
        case "alias" -> aliases.add(value);
        case "driver-opt" -> {
          var option = KeyValue.of(value);
          options.put(option.key(), Value.of(option.value()));
        }
        default -> throw new IllegalArgumentException("invalid field key " + field.key());
      }
    }
    if (name.isEmpty()) {
      throw new IllegalArgumentException("network name/id is not specified");
    }
    return network(name, aliases, new Value.Fields(options));
  }

  /// @param target name or id
  public static Value network(String target, List<String> aliases, Value driverOptions) {
    return Value.noFields()
        .with("Target", target)
        .withFilled("Aliases", Value.ofTexts(aliases))
        .withFilled("DriverOpts", driverOptions);
  }

  /// `spread=node.labels.zone`.
  public static Value preference(String text) {
    int equals = text.indexOf('=');
    if (equals < 0) {
      throw new IllegalArgumentException(
          "placement preference must be of the format \"<strategy>=<arg>\"");
    }
    var strategy = text.substring(0, equals).toLowerCase(Locale.ROOT);
    if (!strategy.equals("spread")) {
      throw new IllegalArgumentException(
          "unsupported placement preference " + strategy + " (only spread is supported)");
    }
    return spread(text.substring(equals + 1));
  }

  /// @param descriptor of the label, such as `node.labels.zone`
  public static Value spread(String descriptor) {
    return Value.noFields().with("Spread.SpreadDescriptor", descriptor);
  }
}
