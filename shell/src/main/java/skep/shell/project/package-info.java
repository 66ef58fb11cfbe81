/// `skep up` and `skep down`: a Compose project with its images and files, deployed as a stack.
@NullMarked
package skep.shell.project;

import org.jspecify.annotations.NullMarked;
