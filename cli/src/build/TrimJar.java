/*
 * Deletes files from the root of a jar. Ant's zip task would compress the remaining ones again, which is slow.
 *
 * Arguments: the jar, and a glob for the names.
 */

void main(String[] arguments) throws IOException {
    try (FileSystem jar = FileSystems.newFileSystem(Path.of(arguments[0]));
            DirectoryStream<Path> unwanted = Files.newDirectoryStream(jar.getPath("/"), arguments[1])) {
        for (Path file : unwanted) {
            Files.delete(file);
        }
    }
}
