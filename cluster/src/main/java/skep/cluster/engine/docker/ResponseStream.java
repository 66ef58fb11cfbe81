package skep.cluster.engine.docker;

import com.github.dockerjava.api.async.ResultCallback;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/// Collects the items of a streamed answer from Docker. Unlike docker-java's own callbacks, it
/// passes errors to the caller instead of logging each with a stack trace. Called by docker-java's
/// thread; another thread waits.
final class ResponseStream<T> implements ResultCallback<T> {
  private final Consumer<T> listener;
  private final CompletableFuture<Closeable> started = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  ResponseStream(Consumer<T> listener) {
    this.listener = listener;
  }

  /// Waits until Docker begins to answer; returns false after `timeout`.
  boolean awaitStart(Duration timeout) throws InterruptedException {
    return await(started, timeout);
  }

  /// Waits for the end of the response; throws Docker's error, if any.
  void awaitEnd() throws InterruptedException {
    await(ended);
  }

  /// Like [#awaitEnd()], but returns false if the response goes on after `timeout`.
  boolean awaitEnd(Duration timeout) throws InterruptedException {
    return await(ended, timeout);
  }

  private static boolean await(CompletableFuture<?> event, Duration timeout)
      throws InterruptedException {
    try {
      var _ = event.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException _) {
      return false;
    } catch (ExecutionException failed) {
      throw cause(failed);
    }
  }

  private static void await(CompletableFuture<?> event) throws InterruptedException {
    try {
      var _ = event.get();
    } catch (ExecutionException failed) {
      throw cause(failed);
    }
  }

  private static RuntimeException cause(ExecutionException failed) {
    return failed.getCause() instanceof RuntimeException known
        ? known
        : new UncheckedIOException(new IOException(failed.getCause()));
  }

  @Override
  public void onStart(Closeable stream) {
    started.complete(stream);
  }

  @Override
  public void onNext(T item) {
    listener.accept(item);
  }

  @Override
  public void onError(Throwable error) {
    started.completeExceptionally(error);
    ended.completeExceptionally(error);
  }

  @Override
  public void onComplete() {
    ended.complete(true);
  }

  @Override
  public void close() throws IOException {
    if (started.state() == java.util.concurrent.Future.State.SUCCESS) {
      started.resultNow().close();
    }
    ended.complete(false);
  }
}
