package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import skep.text.Sha256;

/// An SSH public key of a {@link User}.
///
/// @param type `ssh-ed25519`, for example
/// @param data the key in base64, as in `authorized_keys`
/// @param comment for people; never written to `authorized_keys`
/// @param expiresAt empty: never
@Json
public record UserKey(
    @Json.Property("Type") String type,
    @Json.Property("Data") String data,
    @Json.Property("Comment") String comment,
    @Json.Property("ExpiresAt") Optional<Instant> expiresAt) {

  public UserKey {
    type = Fields.need(type, "Type");
    data = Fields.need(data, "Data");
    comment = Fields.text(comment);
    expiresAt = Fields.option(expiresAt);
  }

  /// The key's id, as `ssh-keygen -l` prints it: `SHA256:` and 43 characters.
  public String fingerprint() {
    var digest = Sha256.hasher().digest(Base64.getDecoder().decode(data));
    return "SHA256:" + Base64.getEncoder().withoutPadding().encodeToString(digest);
  }

  public boolean isExpired(Instant now) {
    return expiresAt.filter(end -> !now.isBefore(end)).isPresent();
  }

  public UserKey withExpiry(Optional<Instant> end) {
    return new UserKey(type, data, comment, end);
  }
}
