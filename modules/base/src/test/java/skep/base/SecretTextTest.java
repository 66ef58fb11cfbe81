package skep.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecretTextTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          LEVEL=debug                             | LEVEL=debug
          DB_PASS=hunter2                         | DB_PASS=[hidden]
          jwtSecret=x                             | jwtSecret=[hidden]
          DB_PASSWORD_FILE=/run/secrets/db        | DB_PASSWORD_FILE=/run/secrets/db
          DB=postgres://app:hunter2@db/app        | DB=postgres://app:[hidden]@db/app
          DB=app:hunter2@tcp(db:3306)/app         | DB=app:[hidden]@tcp(db:3306)/app
          mongodb://root:x@db/app?authSource=a    | [hidden]
          postgres://app:x@db/app?sslmode=disable | postgres://app:[hidden]@db/app?sslmode=disable
          c2VjcmV0MTIzNDU2Nzg5MDEyMw==            | [hidden]
          EMPTY=                                  | EMPTY=
          OPTS=host=db;password=hunter2           | OPTS=[hidden]
          STRIPE=sk_live_4eC39HqLyjWDarjtT1zd     | STRIPE=[hidden]
          redis-server --requirepass x --save 60  | redis-server --requirepass [hidden] --save 60
          serve --api-key=x --port=80             | serve --api-key=[hidden] --port=80
          redis-cli -h db -a hunter2 ping         | redis-cli -h db -a [hidden] ping
          /bin/mysqldump -P3306 -phunter2 shop    | /bin/mysqldump -P3306 -p[hidden] shop
          mongosh -p hunter2                      | mongosh -p [hidden]
          mysql -p shop                           | mysql -p shop
          redis-cli -p 6379                       | redis-cli -p 6379
          ls -a x                                 | ls -a x
          nc -p80                                 | nc -p80
          """)
  void what_may_be_a_secret_is_hidden(String words, String shown) {
    assertThat(SecretText.command(List.of(words.split(" ")))).isEqualTo(shown);
  }

  @Test
  void a_script_is_hidden_from_its_password_on() {
    assertThat(SecretText.command(List.of("sh", "-c", "mysqldump -p'a b' shop", "sh")))
        .isEqualTo("sh -c mysqldump -p[hidden] sh");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          env set A=x B=y                      | env set A [values hidden]
          exec web env DB_PASS='a b' ./migrate | exec web env DB_PASS=[hidden] ./migrate
          run --env=API_KEY=$1 web             | run --env=API_KEY=[hidden] web
          exec web psql postgres://app:x@db    | exec web psql postgres://app:[hidden]@db
          run -e KEY_FILE=/k web echo $1       | run -e KEY_FILE=/k web echo $1
          backup setup sftp:ann@nas:/b         | backup setup sftp:ann@nas:/b
          scale auth=3                         | scale auth=3
          node rm 8x7k2m4n6p8q0r2s4t6u8v0w1    | node rm 8x7k2m4n6p8q0r2s4t6u8v0w1
          service create nginx:1@sha256:0a     | service create nginx:1@sha256:0a
          """)
  void a_line_that_is_shown_in_part_has_a_secret(String line, String shown) {
    assertThat(SecretText.line(line)).isEqualTo(shown);
    assertThat(SecretText.isInLine(line)).isNotEqualTo(line.equals(shown));
  }
}
