package skep.tui.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.cells.Area.Size;

/// Keys whose bytes arrive apart, as they do on a busy machine or a slow link.
final class KeyInputTest {
  /// `|` separates two reads, `^` is Esc, and `_` is a read that times out.
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "^[B; Down",
        "^|[B; Down",
        "^[|B; Down",
        "^|[|B; Down",
        "^[|_|_|B; Down",
        "^|O|A; Up",
        "j^|[B^[|Ak; j Down Up k",
        "^[5|~; PageUp",
        "^|_|[; Esc [",
        "^|j; Esc j",
        "^|^[B; Esc Down",
        "^; Esc",
        "^j; Alt-j",
      })
  void a_key_is_one_key_however_its_bytes_arrive(String reads, String keys) throws IOException {
    var pressed = new ArrayList<String>();
    var device = new SlowTerminal((reads + "|_|.").replace('^', '\u001b').split("\\|", -1));
    try (var screen = DashScreen.open(device, Map.of("NO_COLOR", "1"))) {
      while (pressed.isEmpty() || !pressed.getLast().endsWith(".")) {
        if (screen.input().orElse(null) instanceof DashScreen.Input.Pressed(var key)) {
          pressed.add(key.name());
        }
      }
    }

    assertThat(String.join(" ", pressed)).isEqualTo(keys + " .");
  }

  private static final class SlowTerminal extends InputStream implements TerminalDevice {
    private final ArrayDeque<String> reads;

    SlowTerminal(String... reads) {
      this.reads = new ArrayDeque<>(List.of(reads));
    }

    @Override
    public int read() {
      throw new UnsupportedOperationException();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      try {
        // Long enough for the decoder to ask for more, and for a live terminal's empty read.
        Thread.sleep(reads.isEmpty() ? 25 : 5);
      } catch (InterruptedException _) {
        throw new InterruptedIOException();
      }
      var next = reads.isEmpty() ? "_" : reads.remove();
      if (next.equals("_")) {
        return -1;
      }
      System.arraycopy(next.getBytes(UTF_8), 0, into, offset, next.length());
      return next.length();
    }

    @Override
    public InputStream in() {
      return this;
    }

    @Override
    public OutputStream out() {
      return OutputStream.nullOutputStream();
    }

    @Override
    public Size size() {
      return new Size(80, 24);
    }

    @Override
    public void raw() {}

    @Override
    public void restore() {}

    @Override
    public void watch(Runnable changed) {}

    @Override
    public void suspend() {}
  }
}
