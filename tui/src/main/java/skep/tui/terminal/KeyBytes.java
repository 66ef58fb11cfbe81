package skep.tui.terminal;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;

/// Bytes typed, on their way from a thread that reads the terminal and can be stopped without
/// losing a key, to Lanterna's decoder.
///
/// The decoder ends a key as soon as no more bytes are available, so it would take the beginning of
/// an arrow key for Esc. It gets the bytes in bursts, and no burst ends inside an escape sequence.
final class KeyBytes extends InputStream {
  private static final int CHUNK = 4096;

  /// A terminal that is gone answers at once and with nothing, over and over.
  private static final int DEAD_AFTER = 50;

  private static final long QUIET_NANOS = 20_000_000;
  private static final String ESC = "\u001b";

  /// The beginning of an escape sequence at the end of the input.
  private static final Pattern UNFINISHED = Pattern.compile("\u001b(O|\\[[0-?]{0,32})?\\z");

  /// An arrow key in the keypad mode that line editors turn on. Lanterna takes it for Ctrl and the
  /// arrow.
  private static final Pattern APPLICATION_ARROW = Pattern.compile("\u001bO([A-D])");

  /// Empty reads, of a tenth of a second each, after which the rest of a sequence is given up. Esc
  /// alone waits for one only, because it is a key too.
  private static final int SEQUENCE_TIMEOUT = 5;

  private final TerminalDevice device;

  /// One byte in each character. An empty burst is the end of the input.
  private final LinkedBlockingQueue<String> bursts = new LinkedBlockingQueue<>(CHUNK);

  /// The rest of the burst that the decoder reads. On its thread only.
  private ByteBuffer burst = ByteBuffer.allocate(0);

  private volatile boolean isRunning;
  private Thread reader = new Thread();

  /// @param typed bytes that were read before, one in a character
  KeyBytes(TerminalDevice device, String typed) {
    this.device = device;
    if (!typed.isEmpty()) {
      bursts.add(typed);
    }
  }

  synchronized void start() {
    isRunning = true;
    reader = Thread.ofPlatform().daemon(true).name("dash-keys").start(this::pump);
  }

  /// Returns when nothing reads the terminal any more.
  synchronized void stop() {
    isRunning = false;
    try {
      reader.join(1000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Ends the decoder's wait for good.
  void end() {
    bursts.clear();
    bursts.offer("");
  }

  private void pump() {
    var chunk = new byte[CHUNK];
    var held = "";
    int waited = 0;
    int dead = 0;
    try {
      while (isRunning && dead < DEAD_AFTER) {
        long begun = System.nanoTime();
        int count = device.in().read(chunk);
        if (count > 0) {
          held = received(held, new String(chunk, 0, count, StandardCharsets.ISO_8859_1));
          waited = 0;
          dead = 0;
        } else {
          if (held.equals(ESC) || ++waited >= SEQUENCE_TIMEOUT) {
            publish(held);
            held = "";
          }
          dead = System.nanoTime() - begun < QUIET_NANOS ? dead + 1 : 0;
        }
      }
    } catch (IOException | InterruptedException e) {
      dead = DEAD_AFTER;
    }
    if (dead >= DEAD_AFTER) {
      end();
    }
  }

  /// Publishes the keys that are complete, and returns the bytes to hold back.
  private String received(String held, String more) throws InterruptedException {
    // Terminals send Alt and a letter in one write, so this is Esc and then another key.
    boolean isEscKey = held.equals(ESC) && !more.startsWith("[") && !more.startsWith("O");
    if (isEscKey) {
      publish(held);
    }
    var bytes = isEscKey ? more : held + more;
    var unfinished = UNFINISHED.matcher(bytes);
    int end = unfinished.find() ? unfinished.start() : bytes.length();
    publish(bytes.substring(0, end));
    return bytes.substring(end);
  }

  private void publish(String bytes) throws InterruptedException {
    if (!bytes.isEmpty()) {
      bursts.put(APPLICATION_ARROW.matcher(bytes).replaceAll(ESC + "[$1"));
    }
  }

  @Override
  public int available() {
    return burst.remaining();
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!burst.hasRemaining()) {
      try {
        burst = ByteBuffer.wrap(bursts.take().getBytes(StandardCharsets.ISO_8859_1));
      } catch (InterruptedException e) {
        throw new InterruptedIOException();
      }
      if (!burst.hasRemaining()) {
        end();
        return -1;
      }
    }
    int count = Math.min(length, burst.remaining());
    burst.get(into, offset, count);
    return count;
  }
}
