/* Replaces each Markdown link to a missing file by its text, in all pages below the given directory. */

final Pattern LINK = Pattern.compile("\\[([^\\[\\]]*)]\\((?!https?:)([^)#]+)[^)]*\\)");

void main(String[] arguments) throws IOException {
    try (var files = Files.walk(Path.of(arguments[0]))) {
        for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
            Files.writeString(page, unlinked(page));
        }
    }
}

String unlinked(Path page) throws IOException {
    return LINK.matcher(Files.readString(page)).replaceAll(link -> {
        boolean shipped = Files.exists(page.resolveSibling(link.group(2)));
        return Matcher.quoteReplacement(shipped ? link.group() : link.group(1));
    });
}
