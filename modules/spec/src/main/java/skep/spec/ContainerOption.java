package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import skep.base.text.ClosestWord;
import skep.model.ContainerSpec;
import skep.model.Limits;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.KeyValue;
import skep.text.Value;

/// A setting that Docker's containers have and its services lack. The rows of {@link #ALL} are the
/// fields of {@link ContainerSpec#options}, flags of `service create` and `service update`, and
/// keys of compose files.
///
/// @param field in `HostConfig` of Docker's container API, unless {@link #OUTSIDE} has it
/// @param flag as of `docker run`
/// @param key of a service in a compose file, `blkio_config.weight`; empty: none
/// @param words the possible values; empty: any of the form
public record ContainerOption(
    String field, Form form, String flag, String key, List<String> words, String help) {

  public static final String DOMAIN_NAME = "Domainname";
  public static final String PULL_POLICY = "PullPolicy";

  /// Fields that are not in `HostConfig`.
  public static final List<String> OUTSIDE = List.of(DOMAIN_NAME, PULL_POLICY);

  /// Field, form or possible words, flag, key and help.
  public static final List<ContainerOption> ALL =
      rows(
          """
          Annotations  MAP  --annotation  annotations  runtime annotation of the containers
          BlkioDeviceReadBps  RATES  --device-read-bps  blkio_config.device_read_bps  limit of bytes read per second from a device (path:rate)
          BlkioDeviceReadIOps  RATES  --device-read-iops  blkio_config.device_read_iops  limit of reads per second from a device (path:rate)
          BlkioDeviceWriteBps  RATES  --device-write-bps  blkio_config.device_write_bps  limit of bytes written per second to a device (path:rate)
          BlkioDeviceWriteIOps  RATES  --device-write-iops  blkio_config.device_write_iops  limit of writes per second to a device (path:rate)
          BlkioWeight  COUNT  --blkio-weight  blkio_config.weight  Block IO weight, 10 to 1000
          BlkioWeightDevice  WEIGHTS  --blkio-weight-device  blkio_config.weight_device  block IO weight of a device (path:weight)
          CgroupParent  TEXT  --cgroup-parent  cgroup_parent  Parent cgroup of the containers
          CgroupnsMode  host|private  --cgroupns  cgroup  Cgroup namespace
          CpuPeriod  MICROS  --cpu-period  cpu_period  Period of the CPU quota, in microseconds or 50ms
          CpuQuota  MICROS  --cpu-quota  cpu_quota  CPU time in each period, in microseconds or 50ms
          CpuRealtimePeriod  MICROS  --cpu-rt-period  cpu_rt_period  Period of the CPU's real-time scheduler, in microseconds or 50ms
          CpuRealtimeRuntime  MICROS  --cpu-rt-runtime  cpu_rt_runtime  Real-time CPU time in each period, in microseconds or 50ms
          CpuShares  COUNT  --cpu-shares  cpu_shares  CPU shares (relative weight)
          CpusetCpus  TEXT  --cpuset-cpus  cpuset  CPUs on which to run (0-3, 0,1)
          CpusetMems  TEXT  --cpuset-mems  -  Memory nodes on which to run (0-3, 0,1)
          DeviceCgroupRules  TEXTS  --device-cgroup-rule  device_cgroup_rules  rule for the list of allowed devices
          DeviceRequests  REQUESTS  --gpus  gpus  GPUs of the containers ('all', a number or 'device=0')
          Devices  DEVICES  --device  devices  device of the node (path[:path in the container][:rwm])
          Domainname  TEXT  --domainname  domainname  Domain name of the containers
          IpcMode  none|private|shareable|host  --ipc  ipc  IPC namespace
          OomKillDisable  FLAG  --oom-kill-disable  oom_kill_disable  Do not kill containers that have no memory left
          PidMode  host  --pid  pid  PID namespace
          Privileged  FLAG  --privileged  privileged  Give the containers all rights on their nodes
          PullPolicy  always|missing|never  --pull  pull_policy  When to pull the image
          Runtime  TEXT  --runtime  runtime  OCI runtime of the containers
          SecurityOpt  TEXTS  --security-opt  security_opt  security option
          ShmSize  BYTES  --shm-size  shm_size  Size of /dev/shm
          StorageOpt  MAP  --storage-opt  storage_opt  option of the storage driver
          UTSMode  host  --uts  uts  UTS namespace
          UsernsMode  host  --userns  userns_mode  User namespace
          """);

  /// Type of an option's value.
  @SuppressWarnings("ImmutableEnumChecker") // its functions have no state
  public enum Form {
    FLAG("true or false", text -> Value.of(text.equals("true")), Value.Bool.class::isInstance),
    TEXT("a text", Value::of, Form::isText),
    COUNT("a whole number", text -> Value.of(Long.parseLong(text)), Form::isWhole),
    BYTES("a size such as 64m", text -> Value.of(ByteSize.parse(text)), Form::isWhole),
    MICROS("microseconds or a duration such as 50ms", Form::micros, Form::isWhole),
    REQUESTS(
        "all, a number or device=0",
        Form::gpus,
        value -> isList(value, Value.Fields.class::isInstance)),
    TEXTS("a list of texts", Value::of, value -> isList(value, Form::isText)),
    MAP("texts by name", Value::of, Form::isMap),
    DEVICES(
        "a list of devices",
        Form::device,
        value ->
            isList(
                value,
                each ->
                    has(each, "PathOnHost")
                        && each.fields().values().stream().allMatch(Form::isText))),
    WEIGHTS(
        "a list of devices, each with Path and Weight",
        text -> amount(text, "Weight"),
        value -> isList(value, each -> has(each, "Path") && isWhole(each.get("Weight")))),
    RATES(
        "a list of devices, each with Path and Rate",
        text -> amount(text, "Rate"),
        value -> isList(value, each -> has(each, "Path") && isWhole(each.get("Rate"))));

    private final String expected;
    private final Function<String, Value> parser;
    private final Predicate<Value> check;

    Form(String expected, Function<String, Value> parser, Predicate<Value> check) {
      this.expected = expected;
      this.parser = parser;
      this.check = check;
    }

    private static final Value GPU = new Value.Items(List.of(Value.ofTexts(List.of("gpu"))));

    /// The value that people write as `text`; of a list or map, one element.
    ///
    /// @throws IllegalArgumentException saying what is expected
    public Value parse(String text) {
      try {
        return parser.apply(text);
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException("'%s' is not %s".formatted(text, expected), e);
      }
    }

    /// Description of valid values.
    public String expected() {
      return expected;
    }

    /// Whether each element has a flag of its own.
    public boolean isList() {
      return compareTo(TEXTS) >= 0;
    }

    private static boolean isText(Value value) {
      return value instanceof Value.Text;
    }

    private static boolean isWhole(Value value) {
      return value instanceof Value.Num(var digits) && digits.matches("-?\\d{1,18}");
    }

    private static boolean isMap(Value value) {
      return value instanceof Value.Fields(var values)
          && values.values().stream().allMatch(Form::isText);
    }

    private static boolean isList(Value value, Predicate<Value> each) {
      return value instanceof Value.Items(var values) && values.stream().allMatch(each);
    }

    private static boolean has(Value object, String field) {
      return !object.get(field).text().isEmpty();
    }

    /// `all`, `2`, `device=0,1` or `"device=0,1",driver=nvidia`.
    private static Value gpus(String text) {
      var request = Value.noFields().with("Capabilities", GPU);
      if (text.matches("all|\\d+")) {
        long count = text.equals("all") ? -1 : Long.parseLong(text);
        return new Value.Items(List.of(request.with("Count", count)));
      }
      for (var field : KeyValue.list(text)) {
        request =
            switch (field.key()) {
              case "count" -> request.with("Count", Long.parseLong(field.needed()));
              case "driver" -> request.with("Driver", field.needed());
              case "device" ->
                  request.with("DeviceIDs", Value.ofTexts(List.of(field.needed().split(","))));
              case "capabilities" ->
                  request.with(
                      "Capabilities",
                      new Value.Items(
                          List.of(Value.ofTexts(List.of((field.needed() + ",gpu").split(","))))));
              default ->
                  throw new IllegalArgumentException(
                      "unexpected key '%s' in '%s'".formatted(field.key(), text));
            };
      }
      return new Value.Items(List.of(request));
    }

    private static Value micros(String text) {
      return Value.of(
          text.matches("-?\\d+") ? Long.parseLong(text) : GoDuration.parse(text).toNanos() / 1_000);
    }

    /// `/dev/a:/dev/b:rwm`, `/dev/a:r`, or a name of the Container Device Interface.
    private static Value device(String text) {
      var parts = text.split(":", -1);
      var last = parts[parts.length - 1];
      boolean hasRights = parts.length > 1 && last.matches("[rwm]{1,3}");
      int paths = hasRights ? parts.length - 1 : parts.length;
      if (paths > 2 || parts[0].isEmpty()) {
        throw new IllegalArgumentException("'%s' is not a device".formatted(text));
      }
      return Value.noFields()
          .with("PathOnHost", parts[0])
          .with("PathInContainer", parts[paths - 1])
          .with("CgroupPermissions", hasRights ? last : "rwm");
    }

    /// `/dev/sda:10m`.
    private static Value amount(String text, String field) {
      int colon = text.lastIndexOf(':');
      if (colon < 1) {
        throw new IllegalArgumentException(
            "'%s' is not PATH:%s".formatted(text, field.toUpperCase(Locale.ROOT)));
      }
      return Value.noFields()
          .with("Path", text.substring(0, colon))
          .with(field, ByteSize.parse(text.substring(colon + 1)));
    }
  }

  private static List<ContainerOption> rows(String text) {
    var options = new ArrayList<ContainerOption>();
    for (var row : text.split("\n")) {
      var cells = row.split("  ");
      var words = cells[1].matches("[a-z|]+") ? List.of(cells[1].split("\\|")) : List.<String>of();
      options.add(
          new ContainerOption(
              cells[0],
              words.isEmpty() ? Form.valueOf(cells[1]) : Form.TEXT,
              cells[2],
              cells[3].equals("-") ? "" : cells[3],
              words,
              words.isEmpty() ? cells[4] : cells[4] + " (" + String.join(", ", words) + ")"));
    }
    return List.copyOf(options);
  }

  /// The value that people write as `text`; of a list or map, one element.
  ///
  /// @throws IllegalArgumentException saying what is expected
  public Value parse(String text) {
    if (!words.isEmpty() && !text.isEmpty() && !words.contains(text)) {
      throw new IllegalArgumentException(
          "'%s' is not %s".formatted(text, String.join(" or ", words)));
    }
    return form.parse(text);
  }

  /// What is wrong with the options of a container; empty if nothing is.
  public static Optional<String> problem(Value options) {
    return options.fields().entrySet().stream()
        .flatMap(given -> problem(given).stream())
        .findFirst();
  }

  private static Optional<String> problem(Map.Entry<String, Value> given) {
    var known = ALL.stream().filter(option -> option.field().equals(given.getKey())).findFirst();
    if (known.isEmpty()) {
      var fields = ALL.stream().map(ContainerOption::field).toList();
      return Optional.of(
          "unknown container option %s%s"
              .formatted(
                  Limits.shortened(given.getKey()),
                  ClosestWord.of(given.getKey(), fields)
                      .map("; did you mean %s?"::formatted)
                      .orElse("")));
    }
    var option = known.get();
    boolean isWord = option.words().isEmpty() || option.words().contains(given.getValue().text());
    return option.form().check.test(given.getValue()) && isWord
        ? Optional.empty()
        : Optional.of(
            "%s must be %s"
                .formatted(
                    option.field(),
                    option.words().isEmpty()
                        ? option.form().expected
                        : String.join(" or ", option.words())));
  }
}
