/// Backup files: sealed ones of a swarm's state, and tar archives of volumes.
///
/// What belongs here: the file format and its secrets. What does not: creating and restoring the
/// state (node). The command line seals and opens files itself, so passphrases never reach the
/// daemon.
@NullMarked
package skep.backup;

import org.jspecify.annotations.NullMarked;
