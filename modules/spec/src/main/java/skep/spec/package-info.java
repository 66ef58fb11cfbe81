/// The module `spec`: parses the parts of a service spec that people write in flags and in Compose
/// files, such as ports, mounts, networks, secrets and limits. It also has rules about specs that
/// clients and the daemon share.
///
/// What belongs here: pure functions, mostly from text to Docker's JSON. Invalid text is refused
/// with `IllegalArgumentException`. What does not: which command has which flag, and which keys a
/// Compose file has.
@NullMarked
package skep.spec;

import org.jspecify.annotations.NullMarked;
