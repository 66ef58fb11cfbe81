package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.Runtimes.Rejection;

class RuntimesTest {
  private static final JavaRuntime OWN = new JavaRuntime("java-own-1", "amd64", "glibc", 1);
  private static final JavaRuntime FILE = new JavaRuntime("file-given", "amd64", "glibc", 1);
  private static final List<JavaRuntime> TEMURIN =
      List.of(
          new JavaRuntime("temurin-x64", "amd64", "glibc", 1),
          new JavaRuntime("temurin-arm", "aarch64", "glibc", 1),
          new JavaRuntime("temurin-musl", "amd64", "musl", 1));

  /// @param current the host's version: its jar (`new` is the one to install) and its runtime
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # sources,       host,            current,       rejected,   chosen
          own online,      java=/j,         '',            '',         java-own-1
          own online,      java=/j,         '',            java-own-1, host-java
          own online,      '',              '',            java-own-1, temurin-x64
          online,          java=/j,         '',            '',         host-java
          online,          java=/j,         '',            host-java,  temurin-x64
          own online,      arch=aarch64,    '',            '',         temurin-arm
          own online,      libc=musl,       '',            '',         temurin-musl
          own,             arch=aarch64,    '',            '',         none
          file own online, java=/j,         new-temurin-a, '',         file-given
          file own online, arch=aarch64,    '',            '',         temurin-arm
          own online,      '',              old-file-a,    '',         file-a
          own online,      java=/j,         old-host-java, '',         host-java
          own online,      '',              old-host-java, '',         java-own-1
          own online,      java=/j,         new-temurin-a, '',         temurin-a
          own online,      java=/j,         old-temurin-a, '',         temurin-x64
          own,             '',              old-temurin-a, '',         temurin-a
          own online,      '',              new-java-a-1,  '',         java-own-1
          online,          java=/j,         new-java-a-1,  '',         java-a-1
          online,          '',              old-java-a-1,  '',         temurin-x64
          '',              '',              old-java-a-1,  '',         java-a-1
          '',              '',              old-java-a-0,  '',         none
          """)
  void choice(String sources, String host, String current, String rejected, String chosen) {
    var runtimes =
        new Runtimes(
            sources.contains("file") ? List.of(FILE) : List.of(),
            Optional.of(OWN).filter(_ -> sources.contains("own")),
            sources.contains("online") ? TEMURIN : List.of(),
            Map.of(),
            Set.of(new Rejection("h", rejected), new Rejection("other", OWN.id())));
    var installed =
        current.isEmpty()
            ? ""
            : " skep.current=versions/%s skep.runtime=%s".formatted(current, current.substring(4));

    assertThat(
            runtimes
                .choose("h", Reports.facts(host + installed), "new")
                .map(JavaRuntime::id)
                .orElse("none"))
        .isEqualTo(chosen);
  }
}
