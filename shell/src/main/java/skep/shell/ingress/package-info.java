/// Commands of `skep ingress`, and the messages about published ports that other commands print.
@NullMarked
package skep.shell.ingress;

import org.jspecify.annotations.NullMarked;
