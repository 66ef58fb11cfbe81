package skep.common;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// What a planner may do: read facts, make notes and ask. It can change nothing.
public interface PlanContext {
  <T> T get(ApiRead<T> read);

  /// Opens a transfer that changes nothing, see [Api#isQuestion].
  TransferStream query(TransferRequest request);

  /// See [Api#prefetch].
  void prefetch(ApiRead<?>... reads);

  /// Where the daemon is, for people.
  String place();

  /// See [Api#title].
  String title();

  /// Whether the daemon is this machine's.
  boolean isLocal();

  Instant now();

  void pause(Duration length) throws InterruptedException;

  /// The variables of the caller's process.
  Map<String, String> environment();

  /// Prints a line for people.
  void line(String text);

  /// Says something on stderr.
  void warn(String text);

  /// Whether a person reads the output. Programs get the released wording.
  boolean isForPerson();

  boolean canAsk();

  /// A question for the user may come only if it [#canAsk].
  <T> T answer(Question<T> question);
}
