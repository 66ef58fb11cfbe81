package skep.bootstrap.ssh;

import java.util.Map;

/// The system's `ssh` must behave like the built-in client, above all with host keys.
class SystemClientTest extends OpenSshTest {
  @Override
  Map<String, String> environment() {
    return Map.of("SKEP_OPENSSH", "1");
  }
}
