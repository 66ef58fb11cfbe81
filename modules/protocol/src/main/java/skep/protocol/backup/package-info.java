/// The formats of backup files: encrypted backups of a swarm's state, and tar archives of volumes.
///
/// What belongs here: the file formats and their keys. What does not: reading and restoring the
/// swarm's state (`skep.cluster.node`). The command line encrypts and decrypts the files itself, so
/// passphrases never reach the daemon.
@NullMarked
package skep.protocol.backup;

import org.jspecify.annotations.NullMarked;
