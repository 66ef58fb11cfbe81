package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import skep.base.testing.Await;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Keystroke;
import skep.tui.terminal.TerminalDevice;

/// A terminal of a test: what is drawn on it is text, what is typed comes from the test.
final class FakeTerminal implements TerminalDevice {
  private static final String SEQUENCES =
      "\u001b(\\[[0-9;?]*[A-Za-z]|\\][^\u0007]*\u0007|[()][A-Z0-9])";

  private final LinkedBlockingQueue<Integer> typed = new LinkedBlockingQueue<>();
  private final ByteArrayOutputStream drawn = new ByteArrayOutputStream();
  private volatile Runnable changed = () -> {};
  private volatile Size size;
  private volatile boolean isBroken;
  private volatile boolean isRaw;
  private volatile boolean isTouched;

  FakeTerminal(Size size) {
    this.size = size;
  }

  /// Types as a person does: one key after another, with a pause before each call.
  void type(String keys) {
    LockSupport.parkNanos(2 * Keystroke.BURST.toNanos());
    keys.chars().forEach(typed::add);
  }

  void hangUp() {
    typed.add(GONE);
  }

  void resize(Size to) {
    size = to;
    changed.run();
  }

  /// The next question for its size meets a bug.
  void breakDown() {
    isBroken = true;
    changed.run();
  }

  boolean isRaw() {
    return isRaw;
  }

  boolean isTouched() {
    return isTouched;
  }

  /// Everything written, escape sequences and all.
  synchronized String output() {
    return drawn.toString(UTF_8);
  }

  /// Starts over.
  synchronized void forget() {
    drawn.reset();
  }

  /// Until `text` has been drawn in one piece.
  void await(String text) {
    Await.await(() -> "'" + text + "' on the screen: " + text(), () -> text().contains(text));
  }

  /// Until `text` is on the screen. Only cells that change are drawn, except after a resize.
  void awaitRedrawn(String text) {
    Await.await(
        () ->
            "'"
                + text
                + "' on the screen: "
                + text().substring(Math.max(0, text().length() - 8000)),
        () -> {
          resize(size);
          return output().contains(text);
        });
  }

  void awaitRaw(String bytes) {
    Await.await("written: " + bytes, () -> output().contains(bytes));
  }

  private String text() {
    return output().replaceAll(SEQUENCES, "");
  }

  @Override
  public int read() throws IOException {
    try {
      return requireNonNullElse(typed.poll(100, TimeUnit.MILLISECONDS), NO_INPUT);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Override
  public boolean hasInput() {
    return false;
  }

  @Override
  public void lend(Runnable work) {
    work.run();
  }

  @Override
  public OutputStream out() {
    isTouched = true;
    return new OutputStream() {
      @Override
      public void write(int octet) {
        synchronized (FakeTerminal.this) {
          drawn.write(octet);
        }
      }

      @Override
      public void write(byte[] bytes, int offset, int length) {
        synchronized (FakeTerminal.this) {
          drawn.write(bytes, offset, length);
        }
      }
    };
  }

  @Override
  public Size size() {
    if (isBroken) {
      throw new IllegalStateException("a bug");
    }
    return size;
  }

  @Override
  public void raw() {
    isTouched = true;
    isRaw = true;
  }

  @Override
  public void restore() {
    isRaw = false;
  }

  @Override
  public void watch(Runnable whenChanged, Runnable exiting) {
    changed = whenChanged;
  }

  @Override
  public void suspend() {}
}
