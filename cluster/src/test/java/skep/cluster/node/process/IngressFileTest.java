package skep.cluster.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.ingress.table.IngressTable;
import skep.model.ModelJson;

class IngressFileTest {
  @TempDir Path directory;

  private IngressFile file() {
    return new IngressFile(directory.resolve(IngressRuntime.FILE));
  }

  /// Returns a table with one port that is open only on the loopback address.
  private static IngressTable table(int port) {
    var json =
        """
        {"Version":1,"Routes":[{"Published":{"Port":%d,"Protocol":"tcp"},"ServiceID":"s1",
          "ServiceName":"web","TargetPort":80,"Options":{"HostIPs":["127.0.0.1"]},"Backends":[]}]}
        """
            .formatted(port);
    return ModelJson.read(IngressTable.class, json);
  }

  private void save(String name, IngressTable table) throws IOException {
    Files.write(directory.resolve(name), ModelJson.bytes(table));
  }

  private List<IngressTable> read() {
    var tables = new ArrayList<IngressTable>();
    file().read(tables::add);
    return tables;
  }

  @ParameterizedTest
  @ValueSource(strings = {"ingress.json", "ingress.json.host-ips", "ingress.json.level-45"})
  void a_table_of_any_release_is_read_and_the_next_table_replaces_it(String name)
      throws IOException {
    save(name, table(8080));
    assertThat(read()).containsExactly(table(8080));
    assertThat(directory.toFile().list()).containsExactly(name);

    file().write(table(9090));

    assertThat(read()).containsExactly(table(9090));
    assertThat(directory.toFile().list()).containsExactly("ingress.json");
  }

  @ParameterizedTest
  @CsvSource({
    "ingress.json, ingress.json.host-ips",
    "ingress.json, ingress.json.level-45",
    "ingress.json.host-ips, ingress.json.level-45"
  })
  void a_stale_file_is_ignored_and_an_empty_table_deletes_both(String newer, String stale)
      throws IOException {
    save(newer, table(9090));
    save(stale, table(8080));
    assertThat(read()).containsExactly(table(9090));

    file().write(IngressTable.EMPTY);

    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void a_damaged_file_does_not_bring_back_a_stale_table() throws IOException {
    Files.writeString(file().path(), "{");
    save("ingress.json.level-45", table(8080));

    assertThat(read()).isEmpty();
  }
}
