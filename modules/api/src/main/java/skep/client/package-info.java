/// Client of a daemon's API: a small HTTP/1.1 client over any pair of streams, usually a unix
/// socket, that starts quickly.
///
/// What belongs here: requests, responses as records ({@link skep.client.SwarmReads}) and errors.
/// What does not: anything of the daemon. Any package may import it. Of skep it imports only
/// `base`, `model`, `text` and `view`.
@NullMarked
package skep.client;

import org.jspecify.annotations.NullMarked;
