/*
 * Says in the notices of one package where each library's licence text is, and appends the texts that the jars lack. It
 * fails if a library has no text. licences.txt explains how to add one.
 *
 * Arguments: the directory of licences.txt, the notices to rewrite, and a path of the package's jars or their
 * directories.
 */

final Pattern APACHE_2 = Pattern.compile("  Licence: +(The )?Apache[^<]*\\b2\\.0( License)?( <.*)?");
final Pattern LICENCE_FILE = Pattern.compile("(?i)(META-INF/)?LICEN[CS]E(\\.txt|\\.md)?");
final String RULE = "=".repeat(80);

void main(String[] arguments) throws IOException {
    Path sources = Path.of(arguments[0]);
    Path notices = Path.of(arguments[1]);
    List<String> table = Files.readAllLines(sources.resolve("licences.txt"));

    List<String> paragraphs = new ArrayList<>();
    Set<String> appended = new TreeSet<>();
    List<String> withoutText = new ArrayList<>();
    for (String paragraph : Files.readString(notices).strip().split("\n\n")) {
        Optional<String> library = field(paragraph, "Library").findFirst();
        if (library.isEmpty()) {
            paragraphs.add(paragraph);
            continue;
        }
        String artifact = library.get().split(":")[2];
        Optional<String> inJar = licenceFile(paragraph.lines().findFirst().orElseThrow(), arguments[2]);
        Set<String> texts = listedTexts(table, artifact);
        if (inJar.isEmpty() && field(paragraph, "Licence").allMatch(APACHE_2.asMatchPredicate())) {
            texts.add("Apache-2.0");
        }
        if (inJar.isEmpty() && texts.isEmpty()) {
            withoutText.add(artifact);
        }
        appended.addAll(texts);
        paragraphs.add(paragraph
                + inJar.map(file -> "\n  Text:      " + file + " in the jar").orElse("")
                + texts.stream().map(text -> "\n  Text:      " + text + ", below").collect(Collectors.joining()));
    }
    if (!withoutText.isEmpty()) {
        System.err.println("These bundled libraries have no licence text: " + String.join(", ", withoutText)
                + ". Copy each text, with its copyright line, into deploy/packages/src/notices/licences,"
                + " and list it in deploy/packages/src/notices/licences.txt.");
        System.exit(1);
    }
    for (String text : appended) {
        paragraphs.add(String.join("\n", RULE, "Text of " + text, RULE));
        paragraphs.add(Files.readString(sources.resolve("licences/" + text + ".txt")).stripTrailing());
    }
    Files.writeString(notices, String.join("\n\n", paragraphs) + "\n");
}

Stream<String> field(String paragraph, String name) {
    return paragraph.lines().filter(line -> line.startsWith("  " + name + ":"));
}

Set<String> listedTexts(List<String> table, String artifact) {
    return table.stream()
            .map(line -> List.of(line.split(" +")))
            .filter(words -> artifact.equals(words.getFirst()))
            .flatMap(words -> words.stream().skip(1))
            .collect(Collectors.toCollection(TreeSet::new));
}

/** Returns nothing for a relocated library, which has no jar of its own. */
Optional<String> licenceFile(String jarName, String path) throws IOException {
    for (String element : path.split(File.pathSeparator)) {
        Path jar = element.endsWith(".jar") ? Path.of(element) : Path.of(element, jarName);
        if (jar.endsWith(jarName) && Files.exists(jar)) {
            try (ZipFile zip = new ZipFile(jar.toFile())) {
                return zip.stream().map(ZipEntry::getName).filter(LICENCE_FILE.asMatchPredicate()).findFirst();
            }
        }
    }
    return Optional.empty();
}
