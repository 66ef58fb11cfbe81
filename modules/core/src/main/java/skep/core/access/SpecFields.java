package skep.core.access;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.core.volumes.TypedMount;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.text.JsonText;
import skep.text.Value;

/// The fields that a deployer's service may set. Any other field is a privilege, also one that is
/// added later. Fields that name other objects are listed here, and judged by {@link ServiceNeeds}.
final class SpecFields {
  private static final String ROLLOUT =
      "Parallelism Delay FailureAction Monitor MaxFailureRatio Order";
  private static final String FILE = "File{ Name UID GID Mode } SkepVersionID";

  static final FieldTree ALLOWED =
      FieldTree.parse(
          """
          Name Labels SkepDependsOn SkepForm SkepSetByCommand UpdateConfig{ %1$s } RollbackConfig{ %1$s }
          Mode{ Replicated{ Replicas } Global ReplicatedJob{ MaxConcurrent TotalCompletions } GlobalJob }
          EndpointSpec{ Mode Ports{
            Name Protocol TargetPort PublishedPort PublishMode SkepHostIPs
            SkepIngress{ ProxyProtocol ClientAddress Accelerate } } }
          TaskTemplate{
            ForceUpdate LogDriver{ Name Options } Networks{ Target Aliases }
            RestartPolicy{ Condition Delay MaxAttempts Window }
            Placement{
              Constraints Preferences{ Spread{ SpreadDescriptor } } MaxReplicas
              Platforms{ Architecture OS } }
            Resources{
              Limits{ NanoCPUs MemoryBytes Pids } Reservations{ NanoCPUs MemoryBytes Pids }
              SwapBytes MemorySwappiness }
            ContainerSpec{
              Image Labels Command Args Hostname Env Dir User Groups TTY OpenStdin ReadOnly StopSignal
              StopGracePeriod Hosts Init Sysctls CapabilityAdd CapabilityDrop OomScoreAdj
              PullOptions{ RegistryAuth } DNSConfig{ Nameservers Search Options }
              Healthcheck{ Test Interval Timeout StartPeriod StartInterval Retries }
              Ulimits{ Name Soft Hard }
              Secrets{ %2$s SecretID SecretName } Configs{ %2$s ConfigID ConfigName }
              Privileges{ NoNewPrivileges Seccomp{ Mode } AppArmor{ Mode } }
              Mounts{
                Type Source Target ReadOnly BindOptions{ CreateMountpoint }
                VolumeOptions{ NoCopy Labels Subpath DriverConfig{ Name Options } }
                TmpfsOptions{ SizeBytes Mode Options } }
              SkepHooks{ PostStart{ %3$s } PreStop{ %3$s } }
              SkepOptions{
                CpuPeriod CpuQuota CpuShares CpusetCpus CpusetMems BlkioWeight ShmSize Domainname
                PullPolicy SecurityOpt IpcMode CgroupnsMode } } }
          """
              .formatted(ROLLOUT, FILE, "Command User Dir Env"));

  /// The allowed values of a field: of a list its elements, of a map its keys.
  private record Only(String field, Pattern values) {
    Only(String field, String values) {
      this(field, Pattern.compile(values));
    }
  }

  private static final List<Only> ONLY =
      List.of(
          // Docker's default set, for containers that drop all others.
          new Only(
              "CapabilityAdd",
              "(?i)(CAP_)?(AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE"
                  + "|NET_RAW|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)"),
          // Each affects only the container's own namespaces.
          new Only(
              "Sysctls",
              "kernel\\.shm_rmid_forced|net\\.core\\.somaxconn|net\\.ipv4\\.(ping_group_range"
                  + "|ip_(local_port_range|local_reserved_ports|unprivileged_port_start)"
                  + "|tcp_(syncookies|fin_timeout|keepalive_(time|intvl|probes)))"),
          new Only("OomScoreAdj", "\\d+"),
          // Not rtprio and nice, in any spelling that the Engine turns into these.
          new Only(
              "Ulimits.Name",
              "(?i)as|core|cpu|data|fsize|locks|memlock|msgqueue|nofile|nproc|rss|rttime|sigpending|stack"),
          new Only("Privileges.Seccomp.Mode", "default"),
          new Only("Privileges.AppArmor.Mode", "default"),
          new Only("SkepOptions.SecurityOpt", "no-new-privileges([:=]true)?"),
          new Only("SkepOptions.IpcMode", "none|private"),
          new Only("SkepOptions.CgroupnsMode", "private"));

  private SpecFields() {}

  static List<Need> privileges(ServiceSpec spec) {
    var needs = new ArrayList<Need>();
    check("", JsonText.read(ModelJson.write(spec)), Optional.of(ALLOWED), needs);
    return needs;
  }

  private static void check(String path, Value value, Optional<FieldTree> tree, List<Need> needs) {
    // A key of a map counts whatever its value is.
    if (tree.isEmpty() ? !TypedMount.isSet(value) : !value.isTrue()) {
      return;
    }
    var field = path.replaceFirst("^\\.(TaskTemplate\\.)?(ContainerSpec\\.)?", "");
    if (tree.isEmpty()) {
      needs.add(Need.privilege(Limits.shortened(field)));
    } else if (tree.get().isWhole()) {
      ONLY.stream()
          .filter(only -> only.field().equals(field))
          .flatMap(only -> words(value).stream().filter(only.values().asMatchPredicate().negate()))
          .forEach(word -> needs.add(Need.privilege(field + " " + Limits.shortened(word))));
    } else {
      value.items().forEach(item -> check(path, item, tree, needs));
      value
          .fields()
          .forEach((name, each) -> check(path + "." + name, each, tree.get().field(name), needs));
    }
  }

  private static Collection<String> words(Value value) {
    return switch (value) {
      case Value.Fields(var fields) -> fields.keySet();
      case Value.Items _ -> value.texts();
      default -> List.of(value.text());
    };
  }
}
