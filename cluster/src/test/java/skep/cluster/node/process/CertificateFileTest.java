package skep.cluster.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;

class CertificateFileTest {
  @TempDir private Path directory;

  private CertificateFile file(DataKeys keys) {
    return new CertificateFile(directory.resolve(CertificateFile.NAME), keys);
  }

  private List<Certificate> read(DataKeys keys) {
    var found = new ArrayList<Certificate>();
    file(keys).read((_, certificates) -> found.addAll(certificates));
    return found;
  }

  @Test
  void certificates_are_readable_before_and_after_a_key_change() throws IOException {
    var old = SealKey.random();
    var next = SealKey.random();
    DataKeys both = () -> List.of(next, old);
    file(both).reseal();
    file(old)
        .write("s", List.of(Certificate.of("c", Instant.EPOCH, "a.test", CertificateSource.LOCAL)));
    assertThat(read(both)).hasSize(1);

    file(both).reseal();

    assertThat(read(next)).hasSize(1);
    assertThat(read(old)).isEmpty();
  }
}
