package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

/// What a power cut does to an image that Docker has not synced.
final class ImageDamage {
  private ImageDamage() {}

  /// Empties each file of this name in the host's unpacked layers, in either image store.
  static void emptyFiles(Host host, String name) {
    assertThat(
            host.exec(
                    "sh",
                    "-c",
                    "find /var/lib/docker /var/lib/containerd -type f -name %s -print -exec truncate -s 0 {} +"
                        .formatted(name))
                .stdout())
        .contains(name);
  }
}
