package skep.shell.terminal;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import org.apache.commons.io.output.ProxyOutputStream;
import skep.text.Failures;

/// An output of this process. A reader that goes away (`| head`) is not an error; a disk that is
/// full is one, and what was to be written is lost.
public final class ProcessOutput extends ProxyOutputStream {
  private Optional<String> trouble = Optional.empty();

  public ProcessOutput(FileDescriptor descriptor) {
    this(new BufferedOutputStream(new FileOutputStream(descriptor), 8192));
  }

  ProcessOutput(OutputStream out) {
    super(out);
  }

  /// Why not all was written; empty: it was.
  public synchronized Optional<String> trouble() {
    return trouble;
  }

  @Override
  protected synchronized void handleIOException(IOException e) throws IOException {
    trouble = trouble.or(() -> Optional.of(Failures.message(e)));
    throw e;
  }
}
