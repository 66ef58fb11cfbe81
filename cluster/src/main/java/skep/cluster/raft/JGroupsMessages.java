package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Optional;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.util.ExtendedUUID;

/// Reads the payload of a JGroups message, and the raft id in an address.
final class JGroupsMessages {
  static final byte[] MEMBER_ID = "raft-id".getBytes(UTF_8);

  private JGroupsMessages() {}

  static byte[] bytesOf(Message message) {
    int offset = message.getOffset();
    return message.getLength() == 0
        ? new byte[0]
        : Arrays.copyOfRange(message.getArray(), offset, offset + message.getLength());
  }

  static Optional<String> idOf(Address address) {
    if (address instanceof ExtendedUUID uuid && uuid.keyExists(MEMBER_ID)) {
      return Optional.of(new String(uuid.get(MEMBER_ID), UTF_8));
    }
    return Optional.empty();
  }
}
