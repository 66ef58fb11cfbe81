package skep.bootstrap.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RebootNeedTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # running | installed | other sign | need
          6.1.0-9-amd64              | 6.1.0-9-amd64 6.1.0-18-amd64       | | REQUIRED
          6.1.0-18-amd64             | 6.1.0-9-amd64 6.1.0-18-amd64       | | NOT_REQUIRED
          6.1.0-18-cloud-amd64       | 6.12.43+deb13-cloud-amd64          | | REQUIRED
          6.1.0-18-cloud-amd64       | 6.1.0-18-amd64 6.1.0-18-cloud-amd64 | | NOT_REQUIRED
          5.14.0-427.13.el9_4.x86_64 | 5.14.0-503.el9.x86_64              | | REQUIRED
          4.18.0-553.el8_10.x86_64   | 4.18.0-553.5.1.el8_10.x86_64       | | REQUIRED
          4.18.0-553.5.1.el8_10.x86_64 | 4.18.0-553.el8_10.x86_64         | | NOT_REQUIRED
          6.12.43+deb13-amd64        | 6.12.43+deb13+1-amd64              | | REQUIRED
          6.1.0-18-amd64             | 6.1.0-18-amd64 6.1.0-18-cloud-amd64 | | NOT_REQUIRED
          6.9.7-arch1-1              | 6.10.2-arch1-1                     | | REQUIRED
          6.6.36-1-lts               | 6.6.36-1-lts 6.10.2-arch1-1        | | NOT_REQUIRED
          6.8.12-4-pve               | 6.1.0-18-amd64                     | | UNKNOWN
          6.8.12-4-pve               | ''                                 | | UNKNOWN
          6.8.0-31-generic           | 6.8.0-31-generic | marked | REQUIRED
          6.8.12-4-pve               | '' | Reboot is required to fully utilize these updates. | REQUIRED
          6.8.12-4-pve               | '' | Reboot should not be necessary. | NOT_REQUIRED
          """)
  void marks_and_kernels_decide(String running, String installed, String sign, RebootNeed need) {
    var signs = new ArrayList<>(List.of("running " + running, String.valueOf(sign)));
    if (!installed.isEmpty()) {
      List.of(installed.split(" ", -1)).forEach(kernel -> signs.add("installed " + kernel));
    }

    assertThat(RebootNeed.of(signs)).isEqualTo(need);
  }
}
