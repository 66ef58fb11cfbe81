package skep.health;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.health.FieldChange.ChangeVerb;
import skep.model.PortConfig;
import skep.spec.ContainerOption;
import skep.text.ByteSize;
import skep.text.GoDuration;

/// What people call a field, and how they write its values.
///
/// @param isKeyed whether the words end with a user's own name, such as that of a variable
record FieldWords(String words, ValueForm form, boolean isKeyed) {
  enum ValueForm {
    /// As it is. Only here can `none` be a value.
    PLAIN,
    BYTES,
    /// Bytes, where 0 means no limit.
    MEMORY,
    CPUS,
    NANOS,
    MILLIS,
    OCTAL,
    CRON,
    EVERY,
    /// The addresses of a port, where none means all.
    HOST_IPS,
    /// Something that is added or removed, with its value as a detail.
    ITEM,
    /// A counter, whose change is the event.
    EVENT,
    /// The value means nothing to people.
    OPAQUE,
    /// The same for skep's bookkeeping, which follows from other changes.
    NOTE
  }

  /// A path or a part of one, its words (`-`: none), and its form unless that is plain. A name that
  /// ends with a dot is followed by a key. Any other field is called by its name, in lower case.
  private static final String FIELDS =
      """
      Args  command
      Command  entrypoint
      Env.  environment
      Dir  working directory
      Groups  additional groups
      TTY  tty
      ReadOnly  read-only
      Healthcheck  health check
      DNSConfig  DNS
      Sysctls.  sysctl
      CapabilityAdd  cap_add
      CapabilityDrop  cap_drop
      OomScoreAdj  OOM score adjustment
      PullOptions  registry login
      PullOptions.RegistryAuth  registry login  OPAQUE
      Privileges  security
      SELinuxContext  SELinux
      SkepOptions  -
      SkepHooks  hooks
      SkepHooks.PostStart  post_start
      SkepHooks.PreStop  pre_stop
      Resources  -
      Limits.MemoryBytes  memory limit  MEMORY
      Limits.NanoCPUs  CPU limit  CPUS
      Limits.Pids  process limit
      Reservations.MemoryBytes  memory reservation  MEMORY
      Reservations.NanoCPUs  CPU reservation  CPUS
      Reservations.Pids  process reservation
      SwapBytes  swap  BYTES
      RestartPolicy.Condition  restart policy
      LogDriver  logging
      LogDriver.Name  logging driver
      ForceUpdate  forced restart  EVENT
      Mode.Replicated  replicas
      Mode.Replicated.Replicas  replicas
      Mode.ReplicatedJob  job
      UpdateConfig  update_config
      RollbackConfig  rollback_config
      EndpointSpec  endpoint
      SkepDependsOn  depends on
      SkepDependsOn.  depends on  ITEM
      SkepForm  form of the request  NOTE
      SkepSetByCommand  record of changes by command  NOTE
      Labels.  label
      Options.  option
      DriverOpts.  driver option
      SkepIPv4Address  ipv4_address
      SkepIPv6Address  ipv6_address
      SkepLocal  of the node's engine
      DriverConfig  driver
      VolumeOptions  -
      BindOptions  -
      ImageOptions  -
      TmpfsOptions  tmpfs
      SizeBytes  size  BYTES
      File  -
      File.Mode  mode  OCTAL
      SecretName  source
      ConfigName  source
      SecretID  identity  NOTE
      ConfigID  identity  NOTE
      SkepVersionID  data  OPAQUE
      SkepHostIPs  host addresses  HOST_IPS
      Interval  interval  NANOS
      Timeout  timeout  NANOS
      Delay  delay  NANOS
      Monitor  monitor  NANOS
      Window  window  NANOS
      StartPeriod  start period  NANOS
      StartInterval  start interval  NANOS
      StopGracePeriod  stop grace period  NANOS
      Orchestration  -
      Dispatcher  -
      HeartbeatPeriod  heartbeat period  NANOS
      CAConfig  CA
      CAConfig.NodeCertExpiry  expiry of node certificates  NANOS
      CAConfig.ForceRotate  CA rotation  EVENT
      SigningCACert  certificate
      SigningCAKey  key
      EncryptionConfig.AutoLockManagers  autolock
      RemovalDeadline  removal deadline  NANOS
      DrainGrace  drain grace  NANOS
      SkepAcme  ACME
      TLSInfo  CA
      JoinTokens  join token of
      Homes  home
      SetAside  copy set aside
      NodeName  node
      Values.  variable
      Authors.  author of variable  NOTE
      Grants  granted
      Plan  backup
      Cron  -  CRON
      Keep.  keep
      MaxPauseMillis  max pause  MILLIS
      TimeoutMillis  timeout  MILLIS
      Plan.Command  backup command
      Verify.Command  verify command
      ChainPem  certificate
      KeyPem  key
      """;

  /// The same for skep's labels, without `skep.`.
  private static final String LABELS =
      """
      route.  route  ITEM
      page.  page  ITEM
      link.  link  ITEM
      selinux.  SELinux label of
      backup.  backup
      compose.backup.  backup
      client-address  client address
      cluster  cluster
      error-threshold  error threshold
      hold-time  hold time
      public-ports  public ports
      schedule  schedule  CRON
      schedule.timezone  time zone of the schedule
      schedule.time-limit  time limit
      scratch  scratch
      standby  standby  EVERY
      max-pause  max pause
      volume-writers  volume writers
      socket-access  socket access
      owner  owner
      address  source addresses
      allow-route-overlap  overlap with routes
      network-of  network of service
      stopped.replicas  record of its stop  NOTE
      inventory-name  name in the inventory
      claimed-by  claimed by
      compose  use of Compose's rules  OPAQUE
      compose.ready  ready when
      compose.start-timeout  start timeout
      compose.unhealthy  when unhealthy
      compose.discovery  discovery
      compose.after  dependency by links, volumes_from or network_mode  ITEM
      compose.optional  depends_on with required: false  ITEM
      compose.restart-with  restart with dependencies  ITEM
      compose.one-shot  dependents with service_completed_successfully  OPAQUE
      compose.canary  canary
      compose.check-url  check of the URL
      compose.compare  comparison with the old tasks
      compose.expose  exposed ports
      compose.update-order  automatic update order  OPAQUE
      compose.rollback-order  automatic rollback order  OPAQUE
      compose.asks-vip  endpoint mode vip  OPAQUE
      compose.mem-reservation  mem_reservation  MEMORY
      compose.devices-not-on  nodes without its devices
      compose.container-name  container name
      compose.auto-remove  removal after its end
      compose.created  wait for the first start  OPAQUE
      compose.attachable  attachable
      compose.reserved  reserved addresses
      compose.no-backup  excluded from backups
      compose.backups-due  earlier backup settings
      compose.in-place  runs in place from
      compose.pulled  pulled image  NOTE
      compose.kept-as  name in the project
      compose.kept-by  record of a rename  NOTE
      compose.project  record of its project  NOTE
      compose.origin  record of its origin  NOTE
      compose.mounts  record of its mounts  NOTE
      compose.leaves-cluster  cluster that it leaves  NOTE
      compose.source  record of its Compose files  NOTE
      compose.open-parallelism  automatic parallelism  NOTE
      compose.open-failure-action  automatic action after a failure  NOTE
      compose.omits-backups  record of kept backups  NOTE
      compose.host-copy  record of a copy for backups  NOTE
      compose.untracked  record of untracked files  NOTE
      compose.restored  record of a restore  NOTE
      compose.hides-texts  record of its variables  NOTE
      compose.real-paths  record of its linked files  NOTE
      compose.earlier-files  earlier form of its files  NOTE
      compose.replaces-image  record of a replaced image  NOTE
      files.path  directory
      files.subpath  subdirectory
      files.required  directory that must exist
      files.tree  project files  OPAQUE
      files.seed  initial files  NOTE
      files.version  version of its files  NOTE
      """;

  /// Labels that only skep's containers, networks and nodes have, or a single `run`.
  private static final String MARKS =
      """
      run.attach compose.run.service compose.run.stack leaving swarm.id scratch-of ingress.ports
      host.ports network.first network.own-address network.id resolver wanted-name masked-ports
      volume.created-by image.digests image.pull-error marker marker.volume marker.created-by marker.rounds
      marker.created-at health-order outlives-stop handover.probe-for handover.awaited-ports
      handover.early-check-ports connection-ports restart-order replaced-image rebooting reboot-due removing
      data-order
      """;

  private static final String SKEP_LABEL = "Labels.skep.";
  private static final SortedMap<String, FieldWords> TABLE = table();

  private static SortedMap<String, FieldWords> table() {
    var table = new TreeMap<String, FieldWords>();
    FIELDS.lines().forEach(row -> add(table, row));
    LABELS.lines().forEach(row -> add(table, SKEP_LABEL + row));
    for (var mark : MARKS.strip().split("\\s", -1)) {
      add(table, "%s%s  internal mark (%s)  OPAQUE".formatted(SKEP_LABEL, mark, spaced(mark)));
    }
    for (var option : ContainerOption.ALL) {
      var name = "SkepOptions." + option.field();
      var words = option.key().isEmpty() ? lowered(option.field()) : spaced(option.key());
      add(
          table,
          name + "  " + words + (option.form() == ContainerOption.Form.BYTES ? "  BYTES" : ""));
      if (option.form() == ContainerOption.Form.MAP) {
        add(table, name + ".  " + words);
      }
    }
    return table;
  }

  private static void add(SortedMap<String, FieldWords> table, String row) {
    var cells = row.split("  ", -1);
    table.put(
        cells[0],
        new FieldWords(
            cells[1].equals("-") ? "" : cells[1],
            cells.length > 2 ? ValueForm.valueOf(cells[2]) : ValueForm.PLAIN,
            cells[0].endsWith(".")));
  }

  static FieldWords of(String path) {
    var found = find(path);
    return found.words.isEmpty() ? new FieldWords(lowered(path), found.form, false) : found;
  }

  /// The words of the longest row that the path begins with, and then those of the rest.
  private static FieldWords find(String path) {
    if (path.startsWith("Host ")) {
      return new FieldWords("host" + path.substring("Host".length()), ValueForm.PLAIN, true);
    }
    if (!path.matches("(?s)[A-Z0-9].*")) {
      return new FieldWords(path, ValueForm.PLAIN, true);
    }
    var name = longestRow(path).orElse(path.split("\\.", 2)[0]);
    var first = TABLE.getOrDefault(name, new FieldWords(lowered(name), ValueForm.PLAIN, false));
    var rest = path.substring(name.length());
    if (rest.isEmpty()) {
      return first;
    }
    var last = first.isKeyed ? new FieldWords(rest, first.form, true) : find(rest.substring(1));
    return new FieldWords((first.words + " " + last.words).strip(), last.form, last.isKeyed);
  }

  private static Optional<String> longestRow(String path) {
    for (int end = path.length(); end > 0; end = path.lastIndexOf('.', end - 1)) {
      var name = path.substring(0, end);
      if (end < path.length() && TABLE.containsKey(name + ".")) {
        return Optional.of(name + ".");
      }
      // A label has no fields, so a longer name is another label.
      if (TABLE.containsKey(name) && (end == path.length() || !name.startsWith(SKEP_LABEL))) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  /// `SkepWorkerAccess` as `worker access`.
  private static String lowered(String name) {
    return name.replaceFirst("^Skep(?=[A-Z])", "")
        .replaceAll("(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})|\\.", " ")
        .toLowerCase(Locale.ROOT);
  }

  static String spaced(String name) {
    return name.replaceAll("[._-]", " ");
  }

  /// `memory limit 256MiB -> 512MiB`, `environment TOKEN changed`.
  String text(FieldChange change) {
    if (form == ValueForm.EVENT) {
      return words;
    }
    var plain = words + " " + change.verb().word();
    if (!change.hasValues() || form == ValueForm.OPAQUE || form == ValueForm.NOTE) {
      return plain;
    }
    if (form == ValueForm.HOST_IPS && !change.before().isEmpty()) {
      return words + " " + addresses(change.before()) + " -> " + addresses(change.after());
    }
    if (change.verb() == ChangeVerb.REMOVED && form != ValueForm.PLAIN) {
      return plain;
    }
    var after = value(change.after());
    if (change.verb() == ChangeVerb.ADDED && form == ValueForm.ITEM) {
      return plain + ": " + after;
    }
    var head = words + (isKeyed ? ": " : " ");
    if (change.verb() == ChangeVerb.ADDED || change.before().isEmpty()) {
      return head + after;
    }
    var before = value(change.before());
    return before.equals(after) ? plain : head + before + " -> " + after;
  }

  private static String addresses(String list) {
    var text = list.replaceAll("[\\[\\]\"]", "").replace(",", ", ");
    return switch (text) {
      case FieldChange.NONE -> "all";
      case PortConfig.ANY_IPV4 -> "IPv4 only";
      case PortConfig.ANY_IPV6 -> "IPv6 only";
      default -> text;
    };
  }

  String value(String text) {
    if (form == ValueForm.CRON) {
      return ScheduleText.words(text);
    }
    if (form == ValueForm.EVERY && text.matches("\\d.*")) {
      return "every " + text;
    }
    if (text.startsWith("[{")) {
      // Of a list of objects, such as ulimits, the values say enough.
      return text.replaceAll("\"\\w+\":|(?<=[{,])\"\\w*\"?(?=\\.\\.\\.$)", "")
          .replace(",", " ")
          .replace("} {", ", ")
          .replaceAll("[\\[\\]{}\"]", "");
    }
    if (!text.matches("\\d{1,18}")) {
      return text.replaceFirst("(@sha256:\\p{XDigit}{12})\\p{XDigit}*(\\.\\.\\.)?$", "$1");
    }
    long number = Long.parseLong(text);
    return switch (form) {
      case BYTES -> ByteSize.format(number);
      case MEMORY -> number == 0 ? FieldChange.NONE : ByteSize.format(number);
      case CPUS ->
          number == 0
              ? FieldChange.NONE
              : BigDecimal.valueOf(number, 9).stripTrailingZeros().toPlainString();
      case NANOS -> GoDuration.format(Duration.ofNanos(number));
      case MILLIS -> GoDuration.format(Duration.ofMillis(number));
      case OCTAL -> "0" + Long.toOctalString(number);
      case PLAIN, CRON, EVERY, HOST_IPS, ITEM, EVENT, OPAQUE, NOTE -> text;
    };
  }
}
