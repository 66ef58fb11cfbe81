package skep.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.model.VolumeInfo;

final class BackupOfferTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          down  | "db"        | skep volume restore --node NODE db
          down  | "db","mail" | skep volume restore --node NODE --from db db
          ready | "db"        | none
          """)
  void the_offer_restores_only_the_lost_volume(String node, String volumes, String expected) {
    var volume =
        ModelJson.read(
            VolumeInfo.class,
            """
            {"Name":"db","Type":"local","State":"unavailable",
             "Copies":[{"Node":"n1","NodeState":"%s","Role":"home"}],
             "Backup":{"Last":{"Destination":"s3:store/shop","Volumes":[%s],"Snapshot":"1a2b",
               "TakenAt":"2026-01-01T03:00:00Z"}}}
            """
                .formatted(node, volumes));

    assertThat(
            StandbyText.backupOffer(volume, Instant.parse("2026-01-01T05:00:00Z")).orElse("none"))
        .endsWith(expected);
  }
}
