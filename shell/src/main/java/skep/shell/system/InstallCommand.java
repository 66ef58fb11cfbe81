package skep.shell.system;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.base.AtomicFile;
import skep.base.ProcessDirectory;
import skep.bootstrap.run.RuntimeImage;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.SkepVersion;
import skep.shell.bootstrap.ProgramJar;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandTable;
import skep.shell.docs.GeneratedDocs;
import skep.text.Failures;

/// `skep install`: puts this program where shells and man find it and its parts.
final class InstallCommand {
  static final String LAUNCHER = "/skep/bootstrap/launch.sh";
  static final String DEFAULT_PREFIX = "/usr/local";
  static final String JAR = "lib/skep.jar";
  static final String RUNTIME = "lib/" + RuntimeImage.BUNDLED;
  static final Map<String, String> COMPLETIONS =
      Map.of(
          "completions/skep.bash", "share/bash-completion/completions/skep",
          "completions/_skep", "share/zsh/site-functions/_skep",
          "completions/skep.fish", "share/fish/vendor_completions.d/skep.fish");

  /// The places where `launch.sh` finds a JDK for every user, without `JAVA_HOME` or `PATH`.
  private static final String SYSTEM_JAVA =
      "(/usr/lib(64)?/jvm|/usr/java|/opt)/[^/]*25[^/]*"
          + "|/Library/Java/JavaVirtualMachines/[^/]*25[^/]*/Contents/Home"
          + "|(/opt/homebrew|/usr/local)/Cellar/openjdk@25/.*";

  private InstallCommand() {}

  static Command command(Supplier<CommandTable> table) {
    return command(table, javaHome());
  }

  static Command command(Supplier<CommandTable> table, Path javaHome) {
    return Command.of("install", "Install this program, its completions and manual pages")
        .flags(
            Option.value("--prefix", "path", "Directory to install under (default /usr/local)"),
            Option.value("--jar", "path", "The jar to install (default: this one)"),
            Option.flag("--service", "", "Start this host's daemon, now and at boot (systemd)"),
            Option.flag("--with-java", "", "Also install a Java runtime, made from this one"),
            Option.flag("--dry-run", "", "Print what would be written and stop"))
        .examples(
            "skep install",
            "skep install --service",
            "skep install --prefix ~/.local",
            "skep install --dry-run")
        .runs((context, arguments) -> run(context, arguments, table, javaHome));
  }

  private static Exit run(
      CommandContext context, Arguments arguments, Supplier<CommandTable> table, Path javaHome) {
    var given = arguments.text("--prefix");
    var prefix =
        ProcessDirectory.absolute(Path.of(given.isEmpty() ? DEFAULT_PREFIX : given)).normalize();
    var texts = texts(prefix, table.get());
    boolean isService = arguments.isOn("--service");
    if (isService && !prefix.equals(Path.of(DEFAULT_PREFIX))) {
      throw UserError.usage(
          "the service runs " + DEFAULT_PREFIX + "/bin/skep", "leave --prefix or --service out");
    }
    boolean withJava = arguments.isOn("--with-java");
    if (withJava && !RuntimeImage.canReduce(javaHome)) {
      throw UserError.usage(
          "--with-java needs jlink, and " + javaHome + " has none", "set JAVA_HOME to a JDK 25");
    }
    withJava |= RuntimeImage.canReduce(javaHome) && needsRuntime(prefix, javaHome);
    requireNotOlder(arguments.text("--jar"), prefix.resolve(JAR));
    if (prefix.equals(Path.of(DEFAULT_PREFIX))) {
      requireSameBuild(arguments.text("--jar"), Path.of("/opt/skep/current/skep.jar"));
    }
    if (arguments.isOn("--dry-run")) {
      texts.keySet().forEach(file -> context.line(prefix.resolve(file).toString()));
      context.line(prefix.resolve(JAR).toString());
      if (withJava) {
        context.line(prefix.resolve(RUNTIME).toString());
      }
      return Exit.OK;
    }
    installProgram(
        prefix, arguments.text("--jar"), withJava ? Optional.of(javaHome) : Optional.empty());
    write(prefix, texts);
    context.line("skep is " + prefix.resolve("bin/skep"));
    var path = context.console().environment().getOrDefault("PATH", "");
    if (!List.of(path.split(File.pathSeparator)).contains(prefix.resolve("bin").toString())) {
      context.warn("warning: " + prefix.resolve("bin") + " is not in the PATH");
    }
    if (isService) {
      context.daemonStarter().ensureRunning();
      context.daemonStarter().startAtBoot(true);
    }
    return Exit.OK;
  }

  /// The launcher prefers the jar that bootstrap has installed, so another build would never run.
  ///
  /// @param given path of the jar to install; empty: of this program
  static void requireSameBuild(String given, Path bootstrapped) {
    if (!Files.exists(bootstrapped)) {
      return;
    }
    var present = ProgramJar.version(bootstrapped);
    try (var jar = ProgramJar.of(given)) {
      if (Files.mismatch(jar.path(), bootstrapped) >= 0) {
        throw new UserError(
            Exit.CONFLICT,
            "this host runs skep %s from %s, which bootstrap manages, and would not run %s; nothing was changed"
                .formatted(
                    present,
                    bootstrapped,
                    jar.version().equals(present) ? "another build" : "skep " + jar.version()),
            "upgrade the host with `skep bootstrap apply` of the newer skep");
      }
    } catch (IOException e) {
      throw UserError.unreadable(bootstrapped.toString(), e, "");
    }
  }

  /// @param given path of the jar to install; empty: of this program
  private static void requireNotOlder(String given, Path installed) {
    if (!Files.exists(installed)) {
      return;
    }
    var present =
        SkepVersion.parse(ProgramJar.version(installed))
            .orElseThrow(() ->
                new UserError(
                    Exit.CONFLICT,
                    "%s does not tell its version, and may be newer; nothing was changed"
                        .formatted(installed),
                    "if that file is damaged, delete it and run this command again"));
    try (var jar = ProgramJar.of(given)) {
      var version = SkepVersion.parse(jar.version());
      if (version.filter(it -> !it.isOlderThan(present)).isEmpty()) {
        throw new UserError(
            Exit.CONFLICT,
            "%s is skep %s, and skep never replaces it with %s; nothing was changed"
                .formatted(
                    installed,
                    present,
                    version.map(it -> "the older " + it).orElse("an unknown version")),
            "install skep %s or newer, or use another --prefix".formatted(present));
      }
    }
  }

  /// The jar and what starts it.
  ///
  /// @param given path of the jar; empty: of this program
  static void installProgram(Path prefix, String given) {
    var java = Optional.of(javaHome()).filter(RuntimeImage::canReduce);
    installProgram(prefix, given, java.filter(home -> needsRuntime(prefix, home)));
  }

  /// @param java the JDK to make a runtime from, if one is installed
  private static void installProgram(Path prefix, String given, Optional<Path> java) {
    try (var jar = ProgramJar.of(given)) {
      replace(prefix.resolve(JAR), Files.readAllBytes(jar.path()), "rw-r--r--");
    } catch (IOException e) {
      throw unwritable(e);
    }
    if (java.isPresent()) {
      try {
        RuntimeImage.install(java.get(), prefix.resolve(RUNTIME));
      } catch (IOException e) {
        throw new UserError(
            Exit.FAILED,
            "cannot install a Java runtime: " + FileTrouble.reason(e),
            "check the free space, or install a JDK 25 and set JAVA_HOME to it");
      }
    }
    write(prefix, Map.of("bin/skep", launcher(prefix)));
  }

  /// Whether the installed launcher might not find this Java, such as one from SDKMAN, a tarball or
  /// a user's cache. The runtime of an earlier installation is renewed in any case.
  static boolean needsRuntime(Path prefix, Path javaHome) {
    return !javaHome.toString().matches(SYSTEM_JAVA) || Files.exists(prefix.resolve(RUNTIME));
  }

  private static Path javaHome() {
    return Path.of(System.getProperty("java.home", "/"));
  }

  private static void write(Path prefix, Map<String, String> texts) {
    try {
      for (var text : texts.entrySet()) {
        replace(
            prefix.resolve(text.getKey()),
            text.getValue().getBytes(StandardCharsets.UTF_8),
            text.getKey().startsWith("bin/") ? "rwxr-xr-x" : "rw-r--r--");
      }
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  private static UserError unwritable(IOException e) {
    return new UserError(
        Exit.FAILED,
        "cannot write " + Failures.message(e),
        "run it as root, or use --prefix ~/.local");
  }

  /// What is written beside the jar, by path under the prefix.
  private static Map<String, String> texts(Path prefix, CommandTable table) {
    var texts = new TreeMap<String, String>();
    texts.put("bin/skep", launcher(prefix));
    GeneratedDocs.of(table)
        .forEach((file, text) ->
            texts.put(
                Optional.ofNullable(COMPLETIONS.get(file))
                    .orElse("share/man/man1/" + file.substring(file.indexOf('/') + 1)),
                text));
    return texts;
  }

  /// The launcher, which finds the jar beside itself, wherever that is.
  private static String launcher(Path prefix) {
    return launcher()
        .replace(
            "${SKEP_JAR:-/usr/local/lib/skep.jar}", "${SKEP_JAR:-" + prefix.resolve(JAR) + "}");
  }

  /// The text of `launch.sh`.
  static String launcher() {
    try (InputStream in = InstallCommand.class.getResourceAsStream(LAUNCHER)) {
      if (in == null) {
        throw new IllegalStateException("no " + LAUNCHER + " in this program");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// As a whole or not at all: a skep that runs keeps the file it has open.
  private static void replace(Path file, byte[] content, String permissions) throws IOException {
    Files.createDirectories(file.getParent());
    AtomicFile.at(file).permissions(permissions).concurrent().write(content);
  }
}
