/// The rules that the main code of all modules follows. They are in `shell` because it depends on
/// every other module.
@NullMarked
package skep.architecture;

import org.jspecify.annotations.NullMarked;
