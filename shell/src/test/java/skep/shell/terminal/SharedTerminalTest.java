package skep.shell.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicInteger;
import org.jline.terminal.impl.DumbTerminal;
import org.junit.jupiter.api.Test;

final class SharedTerminalTest {
  @Test
  void a_second_close_leaves_the_restored_terminal_alone() throws IOException {
    var jline = new DumbTerminal(InputStream.nullInputStream(), OutputStream.nullOutputStream());
    var closes = new AtomicInteger();
    jline.setOnClose(closes::incrementAndGet);
    var shared = TestTerminals.shared(jline);

    shared.close();
    shared.close();

    assertThat(closes).hasValue(1);
  }
}
