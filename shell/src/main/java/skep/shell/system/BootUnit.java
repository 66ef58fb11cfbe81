package skep.shell.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import skep.base.AtomicFile;
import skep.base.ProcessResult.Ending;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;

/// The systemd unit that starts this host's daemon at boot. `skep bootstrap` installs the same one.
///
/// @param root of the file system
/// @param systemctl runs it
public record BootUnit(Path root, Systemctl systemctl) {
  static final String NAME = "skep.service";
  private static final String NAMESPACE_NAME = "skep-netns.service";
  private static final String PROGRAM = "usr/local/bin/skep";
  private static final String UNITS = "etc/systemd/system/";
  private static final String UNIT = UNITS + NAME;
  private static final String STARTED_AT_BOOT = "etc/systemd/system/multi-user.target.wants";
  private static final String NEEDRESTART_DIRECTORY = "etc/needrestart/conf.d";
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  /// The program of this name.
  @FunctionalInterface
  interface Systemctl {
    /// @return whether it succeeded
    boolean run(String... words) throws IOException, InterruptedException;
  }

  public static BootUnit ofThisHost() {
    return new BootUnit(Path.of("/"), BootUnit::systemctl);
  }

  private static boolean systemctl(String... words) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of("systemctl", "--quiet"));
    command.addAll(List.of(words));
    var result = Subprocess.of(command).timeout(TIMEOUT).run();
    return result.ending() != Ending.TIMED_OUT && result.requireExit().isOk();
  }

  /// Whether systemd runs this host.
  boolean isSystemd() {
    return Files.isDirectory(root.resolve("run/systemd/system"));
  }

  boolean isInstalled() {
    return Files.exists(root.resolve(UNIT));
  }

  boolean hasProgram() {
    return Files.isExecutable(root.resolve(PROGRAM));
  }

  /// Whether something starts the daemon at boot: this unit, one that an operator has written, or
  /// the init script that `skep bootstrap` installs where there is no systemd.
  boolean isEnabled() {
    if (!isSystemd()) {
      return Files.exists(root.resolve("etc/init.d/skep"));
    }
    var enabled = root.resolve(STARTED_AT_BOOT);
    if (Files.exists(enabled.resolve(NAME), LinkOption.NOFOLLOW_LINKS)) {
      return true;
    }
    try (var units = Files.list(enabled)) {
      return units.anyMatch(BootUnit::startsDaemon);
    } catch (IOException _) {
      return false;
    }
  }

  /// Whether this machine starts Docker at boot: `yes`, `no`, or empty if that is not known.
  static String dockerAtBoot() {
    var script = FactsScript.DOCKER_BOOT + "docker_at_boot";
    return Subprocess.of("sh", "-c", script).timeout(TIMEOUT).run().stdout().strip();
  }

  private static boolean startsDaemon(Path unit) {
    try {
      return Files.readString(unit)
          .lines()
          .anyMatch(
              line -> line.startsWith("ExecStart=") && line.matches(".*skep\\S* daemon\\b.*"));
    } catch (IOException _) {
      return false; // a link to nowhere, or not text
    }
  }

  /// Writes the unit and its exemption from needrestart, and has systemd read it. A unit that an
  /// operator has written is kept; one of an earlier skep is renewed.
  void install() throws IOException, InterruptedException {
    var unit = FactsScript.resource(NAME);
    var present = isInstalled() ? Files.readString(root.resolve(UNIT)) : "";
    if (!present.isEmpty() && !isOfSkep(present)) {
      return;
    }
    var exemption = root.resolve(NEEDRESTART_DIRECTORY).resolve("skep.conf");
    if (!Files.exists(exemption)) {
      Files.createDirectories(root.resolve(NEEDRESTART_DIRECTORY));
      AtomicFile.at(exemption)
          .permissions("rw-r--r--")
          .write(FactsScript.resource("needrestart.conf"));
    }
    if (present.equals(unit)) {
      return;
    }
    write(NAMESPACE_NAME);
    write(NAME);
    systemctl.run("daemon-reload");
  }

  /// A link is the operator's, as `systemctl mask` makes one.
  private void write(String name) throws IOException {
    var file = root.resolve(UNITS + name);
    if (!Files.isSymbolicLink(file)) {
      AtomicFile.at(file).permissions("rw-r--r--").write(FactsScript.resource(name));
    }
  }

  /// Releases up to level 18 wrote no comment, but named the manual page.
  private static boolean isOfSkep(String unit) {
    return (unit.startsWith("# Installed by skep,")
            || unit.contains("\nDocumentation=man:skep(1)\n"))
        && unit.contains("\nExecStart=/usr/local/bin/skep daemon\n");
  }

  boolean start() throws IOException, InterruptedException {
    return systemctl.run("start", NAME);
  }

  void stop() throws IOException, InterruptedException {
    systemctl.run("stop", NAME);
  }

  boolean enable() throws IOException, InterruptedException {
    return changeBoot("enable");
  }

  boolean disable() throws IOException, InterruptedException {
    return changeBoot("disable");
  }

  /// systemctl does not sync the links that it changes.
  private boolean changeBoot(String verb) throws IOException, InterruptedException {
    boolean isChanged = systemctl.run(verb, NAME);
    for (var directory : List.of(root.resolve(STARTED_AT_BOOT), root.resolve(UNITS))) {
      if (Files.isDirectory(directory)) {
        AtomicFile.sync(directory);
      }
    }
    return isChanged;
  }
}
