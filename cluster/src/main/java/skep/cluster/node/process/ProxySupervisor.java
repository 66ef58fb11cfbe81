package skep.cluster.node.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import skep.base.AtomicFile;
import skep.base.Subprocess;

/// Starts the proxy through the launcher, with the daemon's jar and Java, so that it outlives the
/// daemon and is restarted when it dies: as a transient unit if the daemon is a systemd service,
/// otherwise in a shell loop with a session of its own. The standby resolver is started likewise.
public final class ProxySupervisor implements ProxyProcess.Supervisor {
  private static final System.Logger LOG = System.getLogger(ProxySupervisor.class.getName());

  /// 143 is the JVM's exit code after SIGTERM. The launcher is deleted when no proxy is to run.
  private static final String LOOP =
      "while [ -e \"$0\" ]; do /bin/sh \"$0\" \"$@\"; case $? in 0 | 143) break ;; esac; sleep 1; done";

  /// @param name in the entry point and the unit's name
  /// @param unit properties besides the common ones
  /// @param readsState whether it may see the node's state directory
  public record Supervised(String name, List<String> unit, boolean readsState) {
    /// It drops all capabilities but the last two before it accepts a client.
    public static final Supervised PROXY =
        new Supervised(
            "proxy",
            List.of(
                "Description=skep proxy for published ports and routes",
                "CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_DAC_READ_SEARCH"
                    + " CAP_NET_BIND_SERVICE CAP_NET_RAW",
                "RestrictNamespaces=yes"),
            false);

    /// CAP_SYS_ADMIN opens sockets in the network namespace of the overlay networks.
    public static final Supervised RESOLVER =
        new Supervised(
            "resolver",
            List.of(
                "Description=skep resolver of service names while the daemon is away",
                "CapabilityBoundingSet=CAP_SYS_ADMIN CAP_DAC_READ_SEARCH",
                "RestrictNamespaces=net"),
            true);
  }

  /// Only properties that systemd 239 knows.
  private static final List<String> UNIT =
      List.of(
          // Units stop in reverse order, and containers need both programs until they have ended.
          "Before=skep.service docker.service",
          "After=network.target",
          "Restart=on-failure",
          "RestartSec=1",
          "SuccessExitStatus=143",
          "TimeoutStopSec=10",
          "OOMScoreAdjust=-400",
          // Above the containers and below the daemon; see skep.service.
          "Slice=-.slice",
          "CPUWeight=500",
          "IOWeight=500",
          "NoNewPrivileges=yes",
          "LockPersonality=yes",
          "PrivateDevices=yes",
          "ProtectControlGroups=yes",
          "ProtectHome=read-only",
          "ProtectKernelModules=yes",
          "ProtectKernelTunables=yes",
          "ProtectSystem=strict",
          "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6",
          "RestrictRealtime=yes",
          "SystemCallArchitectures=native",
          "SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot"
              + " @swap",
          "SystemCallErrorNumber=EPERM");

  private final Supervised program;
  private final Path directory;
  private final Path state;
  private final Path cache;
  private final Supplier<String> launcher;
  private final boolean isService;
  private final String fileLimit = fileLimit();
  private final String build;

  /// Nothing else of the daemon's environment, which may hold credentials.
  private final Map<String, String> environment = new TreeMap<>();

  /// @param state of the node, which the proxy must not see
  /// @param launcher the text of `launch.sh`
  public ProxySupervisor(
      Supervised program,
      Path directory,
      Path state,
      Map<String, String> daemon,
      Supplier<String> launcher) {
    boolean isRoot = "root".equals(System.getProperty("user.name"));
    this.program = program;
    this.directory = directory;
    this.state = state.toAbsolutePath();
    this.cache =
        Path.of(daemon.getOrDefault("SKEP_CACHE", (isRoot ? "/var/cache/skep" : state).toString()))
            .toAbsolutePath();
    this.launcher = launcher;
    this.isService = isRoot && daemon.containsKey("INVOCATION_ID");
    var jars =
        Stream.of(System.getProperty("java.class.path", "").split(File.pathSeparator))
            .map(jar -> new File(jar).getAbsoluteFile())
            .toList();
    environment.put("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
    environment.put("JAVA_HOME", System.getProperty("java.home", ""));
    environment.put("SKEP_CACHE", cache.toString());
    environment.put("SKEP_PROXY_HEAP", daemon.getOrDefault("SKEP_PROXY_HEAP", ""));
    environment.put(
        "SKEP_JAR",
        jars.stream().map(File::toString).collect(Collectors.joining(File.pathSeparator)));
    var stamps = jars.stream().map(jar -> jar.length() + "-" + jar.lastModified()).toList();
    var hash = new CRC32();
    hash.update(
        List.of(environment, stamps, Runtime.version(), fileLimit).toString().getBytes(UTF_8));
    this.build = "%08x".formatted(hash.getValue());
  }

  @Override
  public String build() {
    return build;
  }

  @Override
  public void start(String instance) throws IOException {
    AtomicFile.at(script()).write(launcher.get());
    Files.createDirectories(cache);
    if (isService) {
      var started = Subprocess.system(unitCommand(instance)).run();
      if (started.isOk()) {
        return;
      }
      LOG.log(
          Level.WARNING,
          "starting the %s without systemd: %s".formatted(program.name(), started.why()));
    }
    var command = new ArrayList<String>();
    if (Stream.of("/usr/bin/setsid", "/bin/setsid").map(Path::of).anyMatch(Files::isExecutable)) {
      command.add("setsid");
    }
    command.addAll(List.of("/bin/sh", "-c", LOOP));
    command.addAll(arguments(instance));
    Subprocess.of(command)
        .in(Path.of("/"))
        .stdin(Subprocess.NO_INPUT)
        .stdout(Redirect.appendTo(log().toFile()))
        .mergeStderr()
        .onlyEnvironment(environment)
        .start();
  }

  private List<String> unitCommand(String instance) {
    var command = new ArrayList<>(List.of("systemd-run", "--quiet", "--collect"));
    command.add("--unit=" + unit(instance));
    Stream.concat(program.unit().stream(), UNIT.stream())
        .forEach(property -> command.add("--property=" + property));
    command.add("--property=LimitNOFILE=" + fileLimit);
    command.add("--property=ReadWritePaths=\"%s\" \"%s\"".formatted(directory, cache));
    if (!program.readsState() && !directory.startsWith(state) && !cache.startsWith(state)) {
      command.add("--property=InaccessiblePaths=\"-%s\"".formatted(state));
    }
    environment.forEach((name, value) -> command.add("--setenv=" + name + "=" + value));
    command.add("/bin/sh");
    command.addAll(arguments(instance));
    return command;
  }

  @Override
  public void kill(String instance) {
    if (isService) {
      Subprocess.system("systemctl", "kill", "--signal=KILL", unit(instance)).run();
    }
    var end = " __" + program.name() + " " + directory + " " + instance;
    try (var processes = ProcessHandle.allProcesses()) {
      processes
          .filter(process -> process.info().commandLine().orElse("").endsWith(end))
          .forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Override
  public String logHint() {
    return isService ? "journalctl -u 'skep-%s-*'".formatted(program.name()) : log().toString();
  }

  private List<String> arguments(String instance) {
    return List.of(script().toString(), "__" + program.name(), directory.toString(), instance);
  }

  private Path script() {
    return directory.resolve("launch.sh");
  }

  private String unit(String instance) {
    return "skep-" + program.name() + "-" + instance + ".service";
  }

  /// The daemon's log if that is a file. A terminal or pipe may be gone before the proxy is.
  private Path log() {
    try {
      var own = Path.of("/proc/self/fd/2").toRealPath();
      return Files.isRegularFile(own) ? own : directory.resolve("log");
    } catch (IOException notAFile) {
      return directory.resolve("log");
    }
  }

  /// The daemon's own, so that an operator raises it in one place.
  private static String fileLimit() {
    try (var lines = Files.lines(Path.of("/proc/self/limits"))) {
      return lines
          .filter(line -> line.startsWith("Max open files"))
          .map(line -> line.split(" +")[4])
          .findFirst()
          .orElse("65536");
    } catch (IOException e) {
      return "65536";
    }
  }
}
