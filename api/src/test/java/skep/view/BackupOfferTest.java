package skep.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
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

  /// The standby copy is of 03:00, and it is 05:00.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          01 | s3:x | down  |      | the standby copy on n2 is 2h old (the last backup: 4h old): `skep volume promote db`
          04 | s3:x | down  |      | the last backup is 60m old (the standby copy on n2: 2h old): `skep volume restore --node n2 db`
          04 | /dir | down  |      | the standby copy on n2 is 2h old: `skep volume promote db`
          04 | /dir | ready |      | the last backup is 60m old (the standby copy on n2: 2h old): `skep volume restore --node n1 db`
          04 | s3:x | down  | 0ld  | the last backup is 60m old, but may lack data (the standby copy on n2: 2h old): `skep volume restore --node n2 db`
          04 | s3:x | down  | 1a2b | the last backup is 60m old (the standby copy on n2: 2h old): `skep volume restore --node n2 db`
          """)
  void the_advice_is_the_newer_of_standby_copy_and_backup(
      String hour, String repository, String home, @Nullable String lastGood, String expected) {
    var volume =
        ModelJson.read(
            VolumeInfo.class,
            """
            {"Name":"db","Type":"local","State":"missing",
             "Copies":[{"Node":"n1","NodeState":"%s","Role":"home"}],
             "Standby":{"Node":"n2","NodeState":"ready","AsOf":"2026-01-01T03:00:00Z"},
             "Backup":{"Retention":{"Hold":"%s"},"Last":{"Destination":"%s","Node":"n1",
               "Volumes":["db"],"Snapshot":"1a2b","TakenAt":"2026-01-01T%s:00:00Z"}}}
            """
                .formatted(
                    home,
                    lastGood == null ? "" : "it has shrunk since snapshot " + lastGood,
                    repository,
                    hour));

    assertThat(StandbyText.advice(volume, Instant.parse("2026-01-01T05:00:00Z")))
        .isEqualTo(expected);
  }
}
