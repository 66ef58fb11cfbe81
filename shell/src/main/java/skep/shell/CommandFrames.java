package skep.shell;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import skep.cluster.api.ApiResponse.LineSource;
import skep.shell.DaemonCommands.ElsewhereException;
import skep.shell.terminal.ScreenRows;

/// The output of a command that runs in a daemon, as frames: one byte for the kind, four for the
/// length, then the content. A reader that is slow makes the command wait; one that is gone ends
/// it. An empty frame every few seconds shows that the daemon lives.
final class CommandFrames implements LineSource {
  private static final int OUT = 1;
  private static final int ERR = 2;

  /// Exit code, in one byte. The last frame.
  private static final int EXIT = 3;

  /// The launcher is to run the command itself. Only ever the first frame, and the last.
  private static final int ELSEWHERE = 4;

  private static final int HEAD_BYTES = 5;
  private static final int WAITING_MAX = 16;
  private static final int BUFFER_BYTES = 8192;
  private static final String EMPTY = frame(OUT, new byte[0], 0, 0);

  private final BlockingQueue<String> waiting = new ArrayBlockingQueue<>(WAITING_MAX);
  private final Thread thread;
  private volatile boolean hasBegun;

  /// Frames that wait until it is known whether the daemon runs the command to its end.
  private final List<String> held = new ArrayList<>();

  private Optional<ScreenRows> rows = Optional.empty();
  private boolean isDeferring;
  private boolean isFollowing;
  private volatile boolean isGivenUp;
  private volatile boolean isClosed;
  private boolean isOver;

  /// Starts the command on a thread of its own.
  ///
  /// @param command ends with [#exit] or [#elsewhere]
  static CommandFrames of(Consumer<CommandFrames> command) {
    var frames = new CommandFrames(command);
    frames.thread.start();
    return frames;
  }

  private CommandFrames(Consumer<CommandFrames> command) {
    this.thread = Thread.ofVirtual().name("skep-command").unstarted(() -> command.accept(this));
  }

  PrintStream out() {
    return stream(OUT);
  }

  PrintStream err() {
    return stream(ERR);
  }

  /// Whether the reader has got output.
  boolean hasBegun() {
    return hasBegun;
  }

  /// Holds all further output back until the exit. If it does not fit on the screen, the command is
  /// given up.
  void hold(ScreenRows screen) {
    rows = Optional.of(screen);
  }

  /// Holds back what `writes` prints until other output follows, so that the command can still be
  /// given up.
  void defer(Runnable writes) {
    isDeferring = !hasBegun && !isFollowing;
    try {
      writes.run();
    } finally {
      isDeferring = false;
    }
  }

  /// The command waits for a stream, maybe for long, so nothing is deferred any more.
  void follow() {
    isFollowing = true;
    if (rows.isEmpty()) {
      release();
    }
  }

  /// Sends what was held back.
  private void release() {
    try {
      for (var frame : isGivenUp ? List.<String>of() : held) {
        hasBegun = true;
        put(frame);
      }
    } catch (IOException _) {
      // the reader has gone
    }
    held.clear();
  }

  /// Gives the command up, to be run elsewhere. Output that is still in a buffer is dropped.
  ///
  /// @return what is to be thrown
  ElsewhereException givenUp(String why) {
    isGivenUp = !hasBegun;
    return new ElsewhereException(why);
  }

  void exit(int code) {
    release();
    end(EXIT, new byte[] {(byte) code});
  }

  void elsewhere() {
    end(ELSEWHERE, new byte[0]);
  }

  private void end(int kind, byte[] content) {
    try {
      put(kind, content, 0, content.length);
    } catch (IOException _) {
      // the reader has gone
    }
  }

  /// Buffers as much as a process of its own, so that output and errors mix alike.
  private PrintStream stream(int kind) {
    var frames =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            if (isGivenUp) {
              return;
            }
            if (rows.isEmpty() && !isDeferring) {
              release();
              hasBegun = true;
              put(kind, bytes, from, length);
            } else if (rows.isEmpty() || rows.get().fits(bytes, from, length)) {
              held.add(frame(kind, bytes, from, length));
            } else {
              throw givenUp("the output is longer than the screen");
            }
          }
        };
    return new PrintStream(new BufferedOutputStream(frames, BUFFER_BYTES), false, UTF_8);
  }

  private void put(int kind, byte[] bytes, int from, int length) throws IOException {
    put(frame(kind, bytes, from, length));
  }

  private void put(String frame) throws IOException {
    try {
      while (!isClosed) {
        if (waiting.offer(frame, 1, TimeUnit.SECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new IOException("the reader has gone");
  }

  /// Each character is one byte.
  private static String frame(int kind, byte[] bytes, int from, int length) {
    var frame = ByteBuffer.allocate(HEAD_BYTES + length);
    frame.put((byte) kind).putInt(length).put(bytes, from, length);
    return new String(frame.array(), ISO_8859_1);
  }

  static byte[] bytes(String frame) {
    return frame.getBytes(ISO_8859_1);
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    if (isOver || isClosed) {
      return Optional.empty();
    }
    var first = waiting.poll(atMost.toNanos(), TimeUnit.NANOSECONDS);
    if (first == null) {
      return Optional.of(List.of(EMPTY));
    }
    var frames = new ArrayList<String>();
    frames.add(first);
    waiting.drainTo(frames);
    isOver = frames.getLast().charAt(0) >= EXIT;
    return Optional.of(frames);
  }

  @Override
  public void close() {
    isClosed = true;
    waiting.clear();
    thread.interrupt();
  }
}
