import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Deletes files from the root of a jar. Ant's zip task would compress the remaining ones again, which is slow.
 *
 * <p>Arguments: the jar, and a glob for the names.
 */
final class TrimJar {

    private TrimJar() {}

    public static void main(String[] arguments) throws IOException {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(arguments[0]));
                DirectoryStream<Path> unwanted = Files.newDirectoryStream(jar.getPath("/"), arguments[1])) {
            for (Path file : unwanted) {
                Files.delete(file);
            }
        }
    }
}
