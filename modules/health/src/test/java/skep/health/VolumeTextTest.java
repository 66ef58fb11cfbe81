package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.protocol.model.VolumeInfo;

final class VolumeTextTest {
  private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # home  | standby | backup | repository | is a dump | commands, in their order
          down    |         |        |            | false     | home
          down    |         | 03     | s3:h/b     | false     | restore home
          removed |         | 03     | s3:h/b     | false     | restore home
          down    | 11      | 03     | s3:h/b     | false     | promote home
          down    | 03      | 03     | s3:h/b     | false     | promote home
          down    | 01      | 03     | s3:h/b     | false     | restore promote home
          down    | 01      | 03     | s3:h/b     | true      | promote home
          down    | 01      | 03     | /on/home   | false     | promote home
          drained |         | 03     | s3:h/b     | false     | home
          """)
  void the_way_that_loses_least_comes_first(
      String home, String standby, String backup, String repository, boolean isDump, String ways) {
    var json =
        new StringBuilder(
            """
            {"Name":"data","Type":"local","State":"unavailable","Problem":"it is away",
             "Copies":[{"NodeID":"n1","Node":"n1","NodeState":"%s","Role":"home","Exists":true}]
            """
                .formatted(home));
    if (standby != null) {
      json.append(
          """
          ,"Standby":{"Interval":1,"MaxPause":1,"Node":"n2","NodeState":"ready",
            "AsOf":"2026-01-01T%s:00:00Z","Since":"2026-01-01T00:00:00Z"}
          """
              .formatted(standby));
    }
    if (backup != null) {
      json.append(
          """
          ,"Backup":{"Last":{"TakenAt":"2026-01-01T%s:00:00Z","Snapshot":"1a","Destination":"%s","Dump":%s}}
          """
              .formatted(backup, repository, isDump));
    }

    var volume = ModelJson.read(VolumeInfo.class, json + "}");
    var lines = VolumeText.details(volume, new Advice(new VolumeRemedies(volume, NOW).all()), NOW);

    assertThat(lines)
        .filteredOn(line -> line.contains("skep volume "))
        .extracting(line -> line.replaceFirst(".*skep volume (\\w+).*", "$1"))
        .isEqualTo(List.of(ways.split(" ", -1)));
  }
}
