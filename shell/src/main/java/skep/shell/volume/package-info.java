/// `skep volume ...`, and what other commands say about the data that they affect.
@NullMarked
package skep.shell.volume;

import org.jspecify.annotations.NullMarked;
