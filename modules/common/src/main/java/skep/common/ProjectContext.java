package skep.common;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// What work on a project needs from its caller: the daemon, time, the environment and the user.
public interface ProjectContext extends PlanContext {
  Api api();

  Pacer pacer();

  UserInterface ui();

  /// Returns the login to the host of a node, without connecting yet.
  default HostLogin login(String nodeId) {
    return HostLogin.NONE;
  }

  @Override
  default <T> T get(ApiRead<T> read) {
    return api().get(read);
  }

  @Override
  default TransferStream query(TransferRequest request) {
    if (!Api.isQuestion(request)) {
      throw new IllegalArgumentException(request.kind() + " may change the swarm");
    }
    return api().transfer(request);
  }

  @Override
  default void prefetch(ApiRead<?>... reads) {
    api().prefetch(reads);
  }

  @Override
  default String place() {
    return api().place();
  }

  @Override
  default String title() {
    return api().title();
  }

  @Override
  default boolean isLocal() {
    return api().isLocal();
  }

  @Override
  default void pause(Duration length) throws InterruptedException {
    pacer().pause(length);
  }

  @Override
  default Instant now() {
    return pacer().now();
  }

  @Override
  default void line(String text) {
    ui().line(text);
  }

  @Override
  default void warn(String text) {
    ui().warn(text);
  }

  @Override
  default boolean isForPerson() {
    return ui().isForPerson();
  }

  @Override
  default boolean canAsk() {
    return ui().canAsk();
  }

  @Override
  default <T> T answer(Question<T> question) {
    return question.ask(this);
  }

  /// Sends the request that makes a release. A caller that reports the release observes it here.
  default StackChanges deploying(Supplier<StackChanges> write) {
    return write.get();
  }

  default <T> T send(ApiWrite<T> write) {
    return api().send(write);
  }
}
