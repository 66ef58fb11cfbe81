package skep.bootstrap.plan;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;

/// The Java runtimes that are available for hosts, and the choice among them.
///
/// A host stays with the source that it has. So an upgrade needs no `--runtime` again, and a
/// runtime that did not start is not tried at every run.
///
/// @param files given with `--runtime`
/// @param own made from the operator's Java
/// @param downloadErrors why there is no download, by `arch/libc`
/// @param rejected runtimes that did not start during this run
public record Runtimes(
    List<JavaRuntime> files,
    Optional<JavaRuntime> own,
    List<JavaRuntime> downloads,
    Map<String, String> downloadErrors,
    Set<Rejection> rejected) {
  public static final int JAVA_VERSION = 25;

  /// Modules that daemon and command line need. Change {@link #EDITION} with them.
  public static final String MODULES =
      "java.base,java.logging,java.management,java.naming,java.net.http,java.security.jgss,"
          + "java.sql,java.xml,jdk.crypto.ec,jdk.management,jdk.net,jdk.unsupported";

  /// Last part of the id of a runtime that jlink made.
  public static final String EDITION = "1";

  /// Where a runtime comes from. Hosts store the prefix as the start of its id.
  public enum Source {
    FILE("file-"),
    OWN("java-"),
    HOST("host-java"),
    TEMURIN("temurin-");

    private final String prefix;

    Source(String prefix) {
      this.prefix = prefix;
    }

    public String id(String rest) {
      return prefix + rest;
    }

    public boolean provides(JavaRuntime runtime) {
      return runtime.id().startsWith(prefix);
    }
  }

  /// A runtime that does not start on a host.
  public record Rejection(String host, String id) {}

  public Runtimes {
    files = List.copyOf(files);
    downloads = List.copyOf(downloads);
    downloadErrors = Map.copyOf(downloadErrors);
    rejected = Set.copyOf(rejected);
  }

  /// @param jar short hash of the jar to install
  Optional<JavaRuntime> choose(String host, HostFacts facts, String jar) {
    return withoutDownload(host, facts, jar)
        .or(() -> downloads.stream().filter(one -> one.fits(facts.platform())).findFirst())
        .or(() -> current(facts).filter(one -> starts(host, one)));
  }

  /// Empty if the host should get the latest Temurin: it has no runtime, or it is upgraded and
  /// restarts anyway.
  Optional<JavaRuntime> withoutDownload(String host, HostFacts facts, String jar) {
    var platform = facts.platform();
    var current = current(facts).filter(one -> starts(host, one));
    boolean hasTemurin = current.filter(Source.TEMURIN::provides).isPresent();
    boolean isUpgrade = !facts.skep().file("current").startsWith("versions/" + jar);
    return files.stream()
        .filter(one -> one.fits(platform))
        .findFirst()
        .or(() -> current.filter(one -> Source.FILE.provides(one) || Source.HOST.provides(one)))
        .or(() -> own.filter(one -> !hasTemurin && one.fits(platform) && starts(host, one)))
        .or(() -> current.filter(_ -> !isUpgrade))
        .or(() -> hostJava(facts).filter(one -> !hasTemurin && starts(host, one)));
  }

  private boolean starts(String host, JavaRuntime runtime) {
    return !rejected.contains(new Rejection(host, runtime.id()));
  }

  private static Optional<JavaRuntime> hostJava(HostFacts facts) {
    return Optional.of(installed(Source.HOST.id(""), facts))
        .filter(_ -> !facts.platform().java().isEmpty());
  }

  /// The runtime of the host's current version, if it still exists and has all modules.
  private static Optional<JavaRuntime> current(HostFacts facts) {
    var link = facts.skep().file("current");
    var runtime = installed(link.substring(link.indexOf('-') + 1), facts);
    if (Source.HOST.provides(runtime)) {
      return hostJava(facts);
    }
    boolean isOutdated = Source.OWN.provides(runtime) && !runtime.id().endsWith("-" + EDITION);
    return Optional.of(runtime)
        .filter(one -> one.id().matches("[\\w.-]+") && isOn(facts, one) && !isOutdated);
  }

  /// Whether the runtime needs no upload.
  static boolean isOn(HostFacts facts, JavaRuntime runtime) {
    return Source.HOST.provides(runtime)
        || List.of(facts.skep().file("runtime").split(" ")).contains(runtime.id());
  }

  private static JavaRuntime installed(String id, HostFacts facts) {
    return new JavaRuntime(id, facts.platform().arch(), facts.platform().libc(), 0);
  }
}
