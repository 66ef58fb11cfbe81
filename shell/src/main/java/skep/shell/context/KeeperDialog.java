package skep.shell.context;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.Secrets;

/// Messages between a command and a [LoginKeeper], which has no terminal: the keeper uses this as
/// its [Secrets], and the command asks the user. Both run the same jar. It reads no byte beyond a
/// message, so the stream can carry something else afterwards.
final class KeeperDialog implements Secrets {
  enum Topic {
    /// To a new keeper: its socket, and where to log in.
    START,
    /// The host has responded.
    ALIVE,
    READY,
    /// A [HostException].
    FAILED,
    PASSPHRASE,
    PASSWORD,
    SUDO,
    REMEMBERED,
    ONCE,
    NOTICE,
    /// A passphrase to be tried.
    CHECK,
    /// One word, or none if there is no answer.
    ANSWER
  }

  record KeeperMessage(Topic topic, List<String> words) {
    String word(int index) {
      return words.get(index);
    }
  }

  private final DataInputStream in;
  private final DataOutputStream out;

  KeeperDialog(InputStream in, OutputStream out) {
    this.in = new DataInputStream(in);
    this.out = new DataOutputStream(new BufferedOutputStream(out));
  }

  @SuppressWarnings("EnumOrdinal") // the wire format numbers the topics in their order
  synchronized void send(Topic topic, String... words) throws IOException {
    out.writeByte(topic.ordinal());
    out.writeByte(words.length);
    for (var word : words) {
      out.writeUTF(word);
    }
    out.flush();
  }

  void fail(HostException e) throws IOException {
    send(Topic.FAILED, e.reason().name(), e.text(), e.hint());
  }

  KeeperMessage read() throws IOException {
    int topic = in.readUnsignedByte();
    if (topic >= Topic.values().length) {
      throw new IOException("protocol error: unknown message");
    }
    var words = new ArrayList<String>();
    for (int left = in.readUnsignedByte(); left > 0; left--) {
      words.add(in.readUTF());
    }
    return new KeeperMessage(Topic.values()[topic], words);
  }

  /// The command's side: answers the keeper's questions until that is ready.
  KeeperMessage awaitReady(Secrets secrets) throws IOException, HostException {
    while (true) {
      var message = read();
      switch (message.topic()) {
        case READY -> {
          return message;
        }
        case FAILED ->
            throw new HostException(
                HostException.Reason.valueOf(message.word(0)), message.word(1), message.word(2));
        case PASSPHRASE -> answerPassphrase(secrets, Path.of(message.word(0)));
        case PASSWORD ->
            answer(
                secrets.password(
                    message.word(0), message.word(1), Integer.parseInt(message.word(2))));
        case SUDO -> answer(secrets.sudo(message.word(0), message.word(1)));
        case REMEMBERED ->
            answer(secrets.remembered(message.word(0), message.word(1).toCharArray()));
        case ONCE -> answer(secrets.once(message.word(0)));
        case NOTICE -> secrets.notice(message.word(0));
        case ALIVE -> secrets.hostAnswered();
        case START, CHECK, ANSWER ->
            throw new IOException("protocol error: unexpected " + message.topic());
      }
    }
  }

  private void answerPassphrase(Secrets secrets, Path key) throws IOException {
    try {
      answer(secrets.passphrase(key, this::isRight));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private boolean isRight(char[] candidate) {
    try {
      send(Topic.CHECK, new String(candidate));
      return Boolean.parseBoolean(read().word(0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void answer(Optional<char[]> secret) throws IOException {
    send(Topic.ANSWER, secret.stream().map(String::new).toArray(String[]::new));
  }

  /// The keeper's side.
  private synchronized Optional<char[]> ask(Check check, Topic topic, String... words) {
    try {
      send(topic, words);
      var message = read();
      while (message.topic() == Topic.CHECK) {
        send(Topic.ANSWER, String.valueOf(check.isRight(message.word(0).toCharArray())));
        message = read();
      }
      return message.words().stream().findFirst().map(String::toCharArray);
    } catch (IOException _) {
      return Optional.empty(); // The command has ended.
    }
  }

  private Optional<char[]> ask(Topic topic, String... words) {
    return ask(_ -> false, topic, words);
  }

  @Override
  public Optional<char[]> passphrase(Path key, Check check) {
    return ask(check, Topic.PASSPHRASE, key.toString());
  }

  @Override
  public Optional<char[]> password(String login, String question, int attempt) {
    return ask(Topic.PASSWORD, login, question, String.valueOf(attempt));
  }

  @Override
  public Optional<char[]> sudo(String user, String host) {
    return ask(Topic.SUDO, user, host);
  }

  @Override
  public Optional<char[]> remembered(String prompt, char[] rejected) {
    return ask(Topic.REMEMBERED, prompt, new String(rejected));
  }

  @Override
  public Optional<char[]> once(String prompt) {
    return ask(Topic.ONCE, prompt);
  }

  @Override
  public void notice(String text) {
    tell(Topic.NOTICE, text);
  }

  @Override
  public void hostAnswered() {
    tell(Topic.ALIVE);
  }

  private void tell(Topic topic, String... words) {
    try {
      send(topic, words);
    } catch (IOException _) {
      // The command has ended.
    }
  }
}
