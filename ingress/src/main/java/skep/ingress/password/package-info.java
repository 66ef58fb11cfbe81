/// Passwords of web clients.
///
/// What belongs here: hashes as `htpasswd` writes them, and the libraries that compute them. What
/// does not: HTTP, and passwords of skep itself. The data path imports it.
@NullMarked
package skep.ingress.password;

import org.jspecify.annotations.NullMarked;
