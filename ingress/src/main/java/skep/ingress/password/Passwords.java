package skep.ingress.password;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.commons.codec.digest.DigestUtils;
import org.apache.commons.codec.digest.Md5Crypt;
import org.apache.commons.codec.digest.Sha2Crypt;
import org.bouncycastle.crypto.DataLengthException;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;
import skep.text.Hashes;

/// Checks passwords of web clients against lines of `htpasswd`: bcrypt, Apache's MD5, SHA-crypt and
/// SHA-1. Hashes are slow on purpose, so one thread of its own computes them, and a password that
/// was right is not hashed again. Any thread may call it.
public final class Passwords {
  private static final int WAITING_MAX = 64;
  private static final int REMEMBERED_MAX = 1_000;
  private static final String BASIC = "Basic ";

  private final Set<String> right = ConcurrentHashMap.newKeySet();
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          0,
          1,
          10,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(WAITING_MAX),
          task -> Thread.ofPlatform().name("ingress-passwords").daemon(true).unstarted(task));

  /// What is known of a client.
  public enum Result {
    /// One of the users, with the right password.
    RIGHT,
    WRONG,
    /// Too many passwords wait to be checked.
    BUSY
  }

  /// @param users `NAME:HASH`
  /// @param credentials value of the header `Authorization`
  /// @param then called at once or later, on another thread
  public void check(List<String> users, String credentials, Consumer<Result> then) {
    var given = decoded(credentials);
    int colon = given.indexOf(':');
    var line =
        users.stream()
            .filter(user -> colon > 0 && user.startsWith(given.substring(0, colon + 1)))
            .findFirst();
    if (line.isEmpty()) {
      then.accept(Result.WRONG);
      return;
    }
    var hash = line.get().substring(colon + 1);
    var password = given.substring(colon + 1);
    var key = Hashes.sha256Hex(hash + "\n" + password);
    if (right.contains(key)) {
      then.accept(Result.RIGHT);
      return;
    }
    try {
      thread.execute(() -> then.accept(checked(hash, password, key)));
    } catch (RejectedExecutionException full) {
      then.accept(Result.BUSY);
    }
  }

  private Result checked(String hash, String password, String key) {
    if (!isRight(hash, password)) {
      return Result.WRONG;
    }
    if (right.size() >= REMEMBERED_MAX) {
      right.clear();
    }
    right.add(key);
    return Result.RIGHT;
  }

  static boolean isRight(String hash, String password) {
    try {
      var bytes = password.getBytes(UTF_8);
      if (hash.startsWith("$2")) {
        return OpenBSDBCrypt.checkPassword(hash, password.toCharArray());
      }
      var computed =
          hash.startsWith("$apr1$")
              ? Md5Crypt.apr1Crypt(bytes, hash)
              : hash.startsWith("$5$")
                  ? Sha2Crypt.sha256Crypt(bytes, hash)
                  : hash.startsWith("$6$")
                      ? Sha2Crypt.sha512Crypt(bytes, hash)
                      : "{SHA}" + Base64.getEncoder().encodeToString(DigestUtils.sha1(bytes));
      return MessageDigest.isEqual(computed.getBytes(UTF_8), hash.getBytes(UTF_8));
    } catch (IllegalArgumentException | DataLengthException unreadable) {
      return false;
    }
  }

  private static String decoded(String credentials) {
    if (!credentials.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return "";
    }
    try {
      return new String(
          Base64.getDecoder().decode(credentials.substring(BASIC.length()).strip()), UTF_8);
    } catch (IllegalArgumentException unreadable) {
      return "";
    }
  }
}
