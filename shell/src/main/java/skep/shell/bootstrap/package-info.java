/// Commands of `skep bootstrap`. They connect the work on hosts over SSH (`skep.bootstrap`) with
/// the API of the swarm that the hosts form.
@NullMarked
package skep.shell.bootstrap;

import org.jspecify.annotations.NullMarked;
