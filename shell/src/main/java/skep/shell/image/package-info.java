/// `skep image ...`, and building the images of a Compose project with the user's own Docker.
@NullMarked
package skep.shell.image;

import org.jspecify.annotations.NullMarked;
