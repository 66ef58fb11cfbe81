package skep.bootstrap.ssh;

import java.util.Map;
import org.junit.jupiter.api.Tag;

/// The system's `ssh` must behave like the built-in client, above all with host keys.
@Tag("lab")
class SystemClientTest extends OpenSshTest {
  @Override
  Map<String, String> environment() {
    return Map.of("SKEP_OPENSSH", "1");
  }
}
