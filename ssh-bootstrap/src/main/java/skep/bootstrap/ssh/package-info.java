/// Connections to hosts over SSH; the only package that uses JSch. What JSch cannot do is left to
/// the system's `ssh`. Reads ssh's configuration and `known_hosts` files, so that every host that
/// works with `ssh HOST` works here. Does not decide what is done on a host.
@NullMarked
package skep.bootstrap.ssh;

import org.jspecify.annotations.NullMarked;
