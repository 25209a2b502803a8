/*
 * Cuts the notices and the bill of materials of cli down to the jars of one package. The Maven plugins describe
 * all dependencies, but the packages divide the jars between them, leave some out, and trim one.
 *
 * Arguments: the plugins' directory, the directory of the package's jars, the package's name, the output directory,
 * and, for the package with tailrace-formats, the comma-separated artifact ids of the libraries inside that jar.
 */

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

final ObjectMapper JSON = new ObjectMapper();
final String RELOCATED = "relocated into tailrace-formats";

void main(String[] arguments) throws IOException, NoSuchAlgorithmException {
    Path all = Path.of(arguments[0]);
    Path jars = Path.of(arguments[1]);
    String name = arguments[2];
    Path output = Files.createDirectories(Path.of(arguments[3]));
    Set<String> relocated = arguments.length > 4 ? Set.of(arguments[4].split(",")) : Set.of();

    String notices = notices(Files.readString(all.resolve("cli.txt")), jars, relocated);
    Files.writeString(output.resolve(name + ".txt"), notices);

    ObjectNode bom = (ObjectNode) JSON.readTree(all.resolve("cli.cdx.json").toFile());
    Set<String> bundled = keepComponents(bom, jars, relocated);
    keepDependencies(bom, bundled, name);
    describePackage(bom, name);
    JSON.writerWithDefaultPrettyPrinter().writeValue(output.resolve(name + ".cdx.json").toFile(), bom);
}

String notices(String all, Path jars, Set<String> relocated) {
    StringJoiner kept = new StringJoiner("\n\n", "", "\n");
    for (String paragraph : all.strip().split("\n\n")) {
        String title = paragraph.lines().findFirst().orElseThrow();
        if (!title.endsWith(".jar") || Files.exists(jars.resolve(title))) {
            kept.add(paragraph);
        } else if (relocated.contains(title.replaceFirst("-\\d.*", ""))) {
            kept.add(paragraph.replaceFirst("[.]jar", ", " + RELOCATED));
        }
    }
    return kept.toString();
}

/** Returns the references of the remaining components. */
Set<String> keepComponents(ObjectNode bom, Path jars, Set<String> relocated)
        throws IOException, NoSuchAlgorithmException {
    // The plugin lists the jar of cli only as the subject.
    ArrayNode all = bom.withArrayProperty("components").insert(0, bom.at("/metadata/component"));
    ArrayNode kept = bom.putArray("components");
    Set<String> references = new LinkedHashSet<>();
    for (JsonNode component : all) {
        Path jar = jars.resolve(component.get("name").asText() + "-" + component.get("version").asText() + ".jar");
        if (Files.exists(jar)) {
            correctHashes((ObjectNode) component, jar);
        } else if (relocated.contains(component.get("name").asText())) {
            // No file of the package has the hashes of the library's own jar.
            ((ObjectNode) component).remove("hashes");
            ((ObjectNode) component).putObject("pedigree").put("notes", "This library is " + RELOCATED + ".");
        } else {
            continue;
        }
        kept.add(component);
        references.add(component.get("bom-ref").asText());
    }
    return references;
}

void correctHashes(ObjectNode component, Path jar) throws IOException, NoSuchAlgorithmException {
    String hash = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(jar)));
    if (!component.path("hashes").findValuesAsText("content").contains(hash)) {
        if (component.has("hashes")) {
            component.putObject("pedigree").put("notes", "Tailrace's build has removed files from this jar.");
        }
        component.putArray("hashes").addObject().put("alg", "SHA-256").put("content", hash);
    }
}

/** The package itself depends on each component that no other component needs. */
void keepDependencies(ObjectNode bom, Set<String> bundled, String name) {
    JsonNode all = bom.get("dependencies");
    ArrayNode kept = bom.putArray("dependencies");
    ArrayNode ofPackage = kept.addObject().put("ref", name).putArray("dependsOn");
    Set<String> roots = new LinkedHashSet<>(bundled);
    for (JsonNode dependency : all) {
        String reference = dependency.get("ref").asText();
        if (bundled.contains(reference)) {
            ArrayNode needs = kept.addObject().put("ref", reference).putArray("dependsOn");
            for (JsonNode needed : dependency.path("dependsOn")) {
                if (bundled.contains(needed.asText())) {
                    needs.add(needed);
                    roots.remove(needed.asText());
                }
            }
        }
    }
    roots.forEach(ofPackage::add);
}

void describePackage(ObjectNode bom, String name) {
    String version = bom.at("/metadata/component/version").asText();
    bom.withObjectProperty("metadata")
            .putObject("component")
            .put("type", "application")
            .put("bom-ref", name)
            .put("name", name)
            .put("version", version);
    // Derived from the content, so that each package has its own, and the build stays reproducible.
    bom.put("serialNumber", "urn:uuid:" + UUID.nameUUIDFromBytes(bom.toString().getBytes(StandardCharsets.UTF_8)));
}
