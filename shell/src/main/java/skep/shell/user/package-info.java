/// `skep user ...`: people and CI jobs that log in with SSH keys.
@NullMarked
package skep.shell.user;

import org.jspecify.annotations.NullMarked;
