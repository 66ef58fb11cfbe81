package skep.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// One host of the lab. Every call blocks until it has taken effect, is bounded in time, and throws
/// an `AssertionError` with the script's words when it fails. Any thread may call.
///
/// @param name `h1`, `h2`, ...
/// @param address its IPv4 address, reachable from this machine and from the other hosts
record Host(String name, String address) {
  private static final Duration EXEC_LIMIT = Duration.ofMinutes(2);
  private static final Duration POWER_LIMIT = Duration.ofMinutes(3);

  /// Stops all services as a reboot does, without its last step, which the lab's `kill` takes.
  private static final String SHUT_DOWN =
      """
      printf '[Unit]\\nDefaultDependencies=no\\nRequires=shutdown.target\\nAfter=shutdown.target\\n' \
        >/run/systemd/system/lab-down.target
      systemctl start lab-down.target
      sync -f /
      """;

  record Engine(int majorVersion, boolean usesCgroup2WithSystemd, boolean usesContainerdStore) {
    /// As `lab up --containerd-store` promises.
    boolean isNew() {
      return majorVersion >= 28 && usesContainerdStore;
    }
  }

  /// Runs a command inside the host, as root, for at most two minutes. A process it leaves behind
  /// lives on until it ends or the host dies.
  Result exec(String... command) {
    return exec(EXEC_LIMIT, command);
  }

  /// The same with a limit of its own.
  Result exec(Duration limit, String... command) {
    return lab(limit, "exec", command);
  }

  /// Runs a shell command by real ssh, as an operator would.
  Result ssh(String command) {
    return lab(EXEC_LIMIT, "ssh", command);
  }

  /// Copies a file of this machine into the host, keeping its mode and making missing directories.
  /// It survives a power cut.
  void install(Path file, String destination) {
    lab(EXEC_LIMIT, "install", file.toString(), destination).ok();
  }

  /// Its address outside the NAT of `lab up --rough`.
  String publicAddress() {
    return lab(EXEC_LIMIT, "public").ok();
  }

  /// Where this machine sees its files and sockets, until its power is cut.
  Path root() {
    return Path.of(lab(EXEC_LIMIT, "root").ok());
  }

  /// A power cut: everything on it dies at once, nobody is told, and unsynced data is lost. Docker
  /// does not sync an image before its first container, so call {@link #sync} after a mere pull.
  void kill() {
    lab(POWER_LIMIT, "kill").ok();
  }

  /// Takes a snapshot of its disks, as a provider does while the host runs.
  void saveDisks() {
    lab(POWER_LIMIT, "save").ok();
  }

  /// Cuts its power, and puts the last snapshot back.
  void restoreDisks() {
    lab(POWER_LIMIT, "restore").ok();
  }

  /// An orderly shutdown of a host with systemd.
  void shutDown() {
    exec(POWER_LIMIT, "sh", "-ec", SHUT_DOWN).ok();
    kill();
  }

  /// Makes all that has been written so far survive a power cut.
  void sync() {
    exec("sync", "-f", "/", "/var/lib/skep").ok();
  }

  /// What its Docker Engine reports about itself.
  Engine engine() {
    var format = "{{.ServerVersion}};{{.CgroupVersion}};{{.CgroupDriver}};{{.DriverStatus}}";
    var fields = exec("docker", "info", "-f", format).ok().split(";", -1);
    return new Engine(
        Integer.parseInt(fields[0].substring(0, fields[0].indexOf('.'))),
        fields[1].equals("2") && fields[2].equals("systemd"),
        fields[3].contains("io.containerd.snapshotter"));
  }

  /// Boots it again with its disk; returns when sshd and the Docker Engine answer.
  void start() {
    lab(POWER_LIMIT, "start").ok();
  }

  /// Plays the firmware: a reboot only ends a host's first process, and this boots it again.
  /// Returns after one reboot, or when `isOver` holds.
  void startAtReboot(BooleanSupplier isOver) {
    var root = root();
    while (!isOver.getAsBoolean()) {
      if (!Files.exists(root)) {
        start();
        return;
      }
      LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
    }
  }

  /// Limits a host with systemd to this share of one core.
  void limitCpu(int percent) {
    lab(EXEC_LIMIT, "cpu", String.valueOf(percent)).ok();
  }

  /// Unplugs its network cable.
  void cut() {
    lab(EXEC_LIMIT, "cut").ok();
  }

  /// Nothing that `from` send reaches it any more, though its own packets still arrive; empty:
  /// nothing at all. Ended by {@link #heal}.
  void deafen(List<Host> from) {
    lab(EXEC_LIMIT, "deafen", from.stream().map(Host::name).toArray(String[]::new)).ok();
  }

  /// Plugs its network cable in, and lets it hear again.
  void heal() {
    lab(EXEC_LIMIT, "heal").ok();
  }

  /// Starts its Docker Engine; returns when it answers.
  void startEngine() {
    lab(POWER_LIMIT, "engine", "start").ok();
  }

  /// Stops its Docker Engine in order; its containers end too.
  void stopEngine() {
    lab(POWER_LIMIT, "engine", "stop").ok();
  }

  /// Crashes its Docker Engine; its containers run on until it is started again.
  void crashEngine() {
    lab(POWER_LIMIT, "engine", "kill").ok();
  }

  private Result lab(Duration limit, String verb, String... rest) {
    var arguments = new ArrayList<>(List.of(verb, name));
    arguments.addAll(List.of(rest));
    return Lab.run(limit, arguments);
  }
}
