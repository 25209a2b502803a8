package io.tailrace.formats.proto;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.proto.ProtoDirectory.Parsed;
import io.tailrace.formats.schema.Compiled.Source;
import io.tailrace.formats.schema.Limits;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Follows the imports of one file, and links them all. Not thread-safe. */
final class ProtoFiles {

    /** Some clients register a file's descriptor in base64, and some registries return it like that. */
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");

    private final ProtoDirectory directory;
    private final boolean isContract;
    private final Map<String, Linked> linked = new LinkedHashMap<>();
    private final ProtoOptions options = new ProtoOptions();
    private final Set<String> importing = new LinkedHashSet<>();
    private long bytes;

    /** @param source null for a file that registries have built in */
    record Linked(FileDescriptor file, @Nullable Source source) {}

    /** @param isContract false for a registry's schema, whose harmless mistakes nobody here could mend */
    ProtoFiles(ProtoDirectory directory, boolean isContract) {
        this.directory = directory;
        this.isContract = isContract;
    }

    /** Returns the files that were imported, directly or not, without those that registries have built in. */
    List<Linked> ownImports() {
        return linked.values().stream().filter(each -> each.source() != null).toList();
    }

    ProtoOptions options() {
        return options;
    }

    Linked link(String root) throws InvalidContractException {
        String text = directory.texts().get(root);
        if (text == null) {
            throw new InvalidContractException(root + ": does not exist");
        }
        return link(root, text);
    }

    private Linked link(String name, String text) throws InvalidContractException {
        enter(name, text);
        Parsed read = directory.parsed(name, () -> parse(name, text));
        options.addAll(read.options());
        FileDescriptorProto parsed = read.file();
        FileDescriptorProto.Builder file = parsed.toBuilder()
                .setName(name)
                .clearDependency()
                .clearPublicDependency()
                .clearWeakDependency()
                .clearService()
                .clearExtension();
        List<FileDescriptor> imports = new ArrayList<>();
        List<Source> references = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (int i = 0; i < parsed.getDependencyCount(); i++) {
            Linked imported = imported(parsed.getDependency(i));
            if (imported == null) {
                // Files that only declare options, such as validate.proto, are seldom kept beside one's own.
                missing.add(parsed.getDependency(i));
                continue;
            }
            if (parsed.getPublicDependencyList().contains(i)) {
                file.addPublicDependency(imports.size());
            }
            file.addDependency(parsed.getDependency(i));
            imports.add(imported.file());
            Source source = imported.source();
            if (source != null
                    && references.stream().noneMatch(each -> each.name().equals(source.name()))) {
                references.add(source);
            }
        }
        importing.remove(name);
        return directory.linked(
                name,
                () -> new Linked(
                        build(file.build(), imports, missing), new Source(name, text, List.copyOf(references))));
    }

    private void enter(String name, String text) throws InvalidContractException {
        if (!importing.add(name)) {
            throw new InvalidContractException("%s: imports itself through %s; move the shared messages to another file"
                    .formatted(name, String.join(", ", importing)));
        }
        String root = importing.iterator().next();
        if (importing.size() > Limits.DEPTH) {
            throw new InvalidContractException(
                    "%s: its imports are more than %d files deep; merge some".formatted(root, Limits.DEPTH));
        }
        bytes += text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > Limits.SCHEMA_BYTES) {
            throw new InvalidContractException("%s: has more than %d bytes with its imports; import only what it uses"
                    .formatted(root, Limits.SCHEMA_BYTES));
        }
    }

    private @Nullable Linked imported(String name) throws InvalidContractException {
        Linked file = linked.get(name);
        if (file != null) {
            return file;
        }
        FileDescriptor wellKnown = BundledFiles.wellKnown(name);
        String own = directory.texts().get(name);
        String common = BundledFiles.common(name);
        if (wellKnown != null) {
            file = new Linked(wellKnown, null);
        } else if (own != null) {
            file = link(name, own);
        } else if (common != null) {
            file = new Linked(link(name, common).file(), null);
        } else {
            return null;
        }
        linked.put(name, file);
        return file;
    }

    private Parsed parse(String name, String text) throws InvalidContractException {
        ProtoOptions found = new ProtoOptions();
        if (!isContract && BASE64.matcher(text).matches()) {
            try {
                return new Parsed(
                        FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text)), found);
            } catch (IllegalArgumentException | InvalidProtocolBufferException _) {
                throw new InvalidContractException(name + ": is neither .proto text nor a file's descriptor");
            }
        }
        ProtoFileElement parsed = ProtoText.parse(name, text);
        if (isContract) {
            found.add(parsed);
        }
        FileMapper mapper = new FileMapper(parsed);
        FileDescriptorProto file = mapper.map();
        if (isContract && !mapper.mistakes().isEmpty()) {
            throw new InvalidContractException(mapper.mistakes());
        }
        return new Parsed(file, found);
    }

    private static FileDescriptor build(FileDescriptorProto file, List<FileDescriptor> imports, List<String> missing)
            throws InvalidContractException {
        try {
            return FileDescriptor.buildFrom(file, imports.toArray(FileDescriptor[]::new));
        } catch (DescriptorValidationException | RuntimeException e) {
            String problem = file.getName() + ": " + e.getMessage();
            throw new InvalidContractException(
                    missing.isEmpty() || !problem.contains("is not defined")
                            ? problem
                            : "%s Add what it imports, under the same path within the directory: %s"
                                    .formatted(problem, String.join(", ", missing)));
        }
    }
}
