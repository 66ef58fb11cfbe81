package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;

/// The tutorial of {@link TutorialTest} on Docker Engine 20.10, the oldest that skep supports.
@Tag("slow")
final class OldEngineTutorialTest extends TutorialTest {
  @Override
  Skep freshHosts() {
    var skep = Skep.onNewHosts(3, "--old-engine", "h1,h2,h3");
    assertThat(skep.lab().hosts())
        .extracting(host -> host.engine().majorVersion())
        .as("the version of this machine's Engine, which has to be Debian 12's")
        .containsOnly(20);
    return skep;
  }
}
