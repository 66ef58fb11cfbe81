package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// An AOT cache that the launcher has made never keeps the program from starting.
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class AotCacheTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String QEMU = "/usr/bin/qemu-x86_64";

  @TempDir static Path home;

  /// The launcher finds a `java` that stays the same file, with or without an emulator.
  @BeforeAll
  static void makeCache() throws IOException {
    var java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\nexec $EMULATOR %s \"$@\"\n".formatted(DemoSwarm.java()));
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    version("EMULATOR=").ok();
    Await.within(TIMEOUT, "the AOT cache is made", () -> cache().isPresent());
  }

  private static Result version(String variable) {
    return run(variable, "--version");
  }

  private static Result run(String variable, String... arguments) {
    var launcher =
        Stream.of(
            "env",
            variable,
            "JAVA_HOME=" + home,
            "SKEP_CACHE=" + home,
            "SKEP_JAR=" + Skep.jar(),
            "sh",
            Skep.command().toString());
    return Result.of(TIMEOUT, Stream.concat(launcher, Stream.of(arguments)).toList());
  }

  private static Optional<String> cache() {
    return Stream.ofNullable(home.toFile().list())
        .flatMap(Stream::of)
        .filter(name -> name.endsWith(".aot"))
        .findAny();
  }

  @Test
  @Order(1)
  void it_works_on_a_cpu_with_fewer_features() {
    assumeTrue(System.getProperty("os.arch").equals("amd64"), "needs an x86-64 machine");
    assumeTrue(Files.isExecutable(Path.of(QEMU)), "needs: apt install qemu-user");

    // With this mode the JVM fails if it cannot use the cache.
    var emulator = "EMULATOR=env JAVA_TOOL_OPTIONS=-XX:AOTMode=on " + QEMU + " -cpu Westmere";

    assertThat(version(emulator).ok()).contains("skep");
    assertThat(cache()).isPresent();
  }

  @Test
  @Order(2)
  void a_crash_deletes_it() {
    // The JVM aborts at the first exception, and reading a missing file throws one.
    var crash =
        run(
            "JAVA_TOOL_OPTIONS=-XX:+UnlockDiagnosticVMOptions -XX:AbortVMOnException=Exception"
                + " -XX:-CreateCoredumpOnCrash -XX:ErrorFile="
                + home.resolve("crash.log"),
            "stack",
            "config",
            "-c",
            home.resolve("missing.yml").toString());

    assertThat(crash.stdout()).contains("A fatal error has been detected");
    assertThat(cache()).isEmpty();
  }
}
