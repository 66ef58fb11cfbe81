package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.base.SshOutput;
import skep.cluster.data.copier.CopierProgram;
import skep.cluster.data.copier.CopierProgram.ProgramExit;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.model.Limits;

/// Runs programs in the copier, and turns their failures into one line.
final class Programs {
  private static final int REASON_CHARS_MAX = 500;
  private static final int REASON_LINES_MAX = 3;

  private Programs() {}

  @FunctionalInterface
  interface ProgramSite {
    ProgramExit run(CopierProgram program, InputStream stdin, OutputStream stdout)
        throws IOException;
  }

  /// @param script a constant
  /// @return its output
  static String shell(ProgramSite runner, String script, InputStream in, String... arguments)
      throws IOException {
    var words = new ArrayList<>(List.of("-c", script, "sh"));
    words.addAll(List.of(arguments));
    var output = new BoundedOutput();
    var exit = runner.run(program(Tool.SH, words), in, output);
    if (exit.code() != 0) {
      throw new IOException(reason(exit));
    }
    return output.text();
  }

  static CopierProgram program(Tool tool, List<String> arguments) {
    return new CopierProgram(tool, arguments, new TreeMap<>(), new TreeMap<>(), Optional.empty());
  }

  /// The first lines name the cause; restic's retries, the location and stack traces follow it.
  static String reason(ProgramExit exit) {
    var lines =
        SshOutput.ofRestic(exit.stderr())
            .takeWhile(line -> !line.matches("Is there a repository.*|(s3|sftp):\\S+"))
            .filter(line -> !line.matches(".*(received, cleaning up|context canceled)\\s*"))
            .map(line -> line.strip().replaceFirst("^(Fatal|.* retrying after \\S+): ", ""))
            .filter(
                line -> !line.isEmpty() && !line.matches("(github\\.com|main\\.|runtime\\.|/).*"))
            .distinct()
            .limit(REASON_LINES_MAX)
            .collect(Collectors.joining("; "));
    return lines.isEmpty() ? "exit code " + exit.code() : Limits.shortened(lines, REASON_CHARS_MAX);
  }

  /// A program's output in memory.
  static final class BoundedOutput extends OutputStream {
    private static final int BYTES_MAX = 12 << 20;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      if (bytes.size() + length > BYTES_MAX) {
        throw new IOException("restic printed over 12 MiB; the repository has too many snapshots");
      }
      bytes.write(data, offset, length);
    }

    String text() {
      return bytes.toString(UTF_8);
    }
  }
}
