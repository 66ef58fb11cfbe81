package skep.lab;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Gives a new host the AOT caches that a host in service has. Otherwise each host would train its
/// own beside the test. The launcher trains them once for each build, on the first host. Hosts that
/// `bootstrap` sets up start without.
final class SharedAotCaches {
  private static final Duration TRAINING_LIMIT = Duration.ofMinutes(5);

  /// How the launcher's names end: any command, `node ls` and the daemon.
  private static final List<String> NAMES = List.of("skep.aot", "skepnodes.aot", "skepdaemon.aot");

  /// Sets `prefix` to how the launcher's names begin on this host.
  private static final String PREFIX =
      "prefix=/var/cache/skep/$(stat -L -c %%i-%%s-%%Z /usr/local/lib/skep.jar %s/bin/java | tr '\\n' -)\n"
          .formatted(System.getProperty("java.home"));

  /// The launcher would wait a minute before it trains the daemon's cache.
  private static final String TRAIN =
      """
      mkdir -p /run/no-sleep && ln -sf /bin/true /run/no-sleep/sleep
      for words in version 'node ls' 'daemon --help'; do
        PATH=/run/no-sleep:$PATH skep $words >/dev/null 2>&1 || :
      done
      """;

  /// A link saves a copy of about 30 MB. It fails where the host does not see the build directory.
  private static final String LINK =
      "test -f \"$1\"; mkdir -p -m 700 /var/cache/skep; ln -sf \"$1\" \"$2\"";

  private SharedAotCaches() {}

  /// @param host has the jar and the launcher, and has not run them yet
  static void install(Host host, Path jar) {
    var trained = trainedOn(host, jar);
    var prefix = prefix(host);
    for (var name : NAMES) {
      var cache = trained.resolve(name);
      if (host.exec("sh", "-ec", LINK, "sh", cache.toString(), prefix + name).exit() != 0) {
        host.install(cache, prefix + name);
      }
    }
  }

  /// The directory with the caches of this jar. The lock is for the JVM of another lab.
  private static synchronized Path trainedOn(Host host, Path jar) {
    var directory = jar.resolveSibling("lab-aot");
    try (var lock = FileChannel.open(jar.resolveSibling("lab-aot.lock"), CREATE, WRITE)) {
      lock.lock();
      var build = directory.resolve("of-" + Files.getLastModifiedTime(jar).toMillis());
      if (!Files.exists(build)) {
        host.exec("sh", "-ec", TRAIN).ok();
        var prefix = host.root() + prefix(host);
        Await.within(
            TRAINING_LIMIT,
            "the launcher has trained its AOT caches",
            () -> NAMES.stream().allMatch(name -> Files.exists(Path.of(prefix + name))));
        Files.createDirectories(directory);
        for (var name : NAMES) {
          Files.copy(Path.of(prefix + name), directory.resolve(name), REPLACE_EXISTING);
        }
        Files.createFile(build);
      }
      return directory;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String prefix(Host host) {
    return host.exec("sh", "-ec", PREFIX + "echo $prefix").ok();
  }
}
