package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.StrictJson;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The texts that a reference can lead to: the given files and the drafts' own schemas. Thread-safe. */
final class SchemaFiles {

    /** Gives each file an address, against which relative references are resolved. */
    private static final String SCHEME = "contracts";

    private static final Pattern META_SCHEMA = Pattern.compile(
            "https?://json-schema\\.org/(draft-0[467]/schema|draft/(2019-09|2020-12)/(schema|meta/[a-z-]+))");

    private static final Pattern NOT_IN_URI = Pattern.compile("[^A-Za-z0-9._~:/?@!$&'()*+,;=%-]|%(?![0-9A-Fa-f]{2})");

    private final Map<String, String> texts;
    private @Nullable Map<URI, List<String>> byId;

    SchemaFiles(Map<String, String> texts) {
        this.texts = Map.copyOf(texts);
    }

    boolean holds(Map<String, String> others) {
        return texts.equals(others);
    }

    boolean has(String file) {
        return texts.containsKey(file);
    }

    String text(String file) {
        return texts.getOrDefault(file, "");
    }

    /** Returns the files that declare an address as their {@code $id}. The first call parses all files. */
    synchronized List<String> withId(URI id) {
        if (byId == null) {
            byId = new HashMap<>();
            for (String file : texts.keySet().stream().sorted().toList()) {
                URI declared = idOf(file);
                if (declared != null) {
                    byId.computeIfAbsent(declared, _ -> new ArrayList<>()).add(file);
                }
            }
        }
        return byId.getOrDefault(id, List.of());
    }

    /** Returns the text of a draft's schema, which the build copies from the validator's jar; null for any other address. */
    static @Nullable String metaSchema(String address) {
        Matcher name = META_SCHEMA.matcher(address);
        try (InputStream in = name.matches() ? SchemaFiles.class.getResourceAsStream(name.group(1)) : null) {
            return in == null ? null : Bytes.of(in.readAllBytes()).utf8();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static boolean isMetaSchema(String address) {
        return META_SCHEMA.matcher(address).matches();
    }

    static URI addressOf(String file) {
        return URI.create(SCHEME + ":/" + escape(file.replace("%", "%25").replace("?", "%3F")));
    }

    /** Returns the path of an address within the directory, and any other address whole. */
    static String nameOf(URI address) {
        return SCHEME.equals(address.getScheme()) && !address.isOpaque()
                ? address.getPath().replaceFirst("^/", "")
                : address.toString();
    }

    /**
     * Resolves a reference without its fragment.
     *
     * @throws IllegalArgumentException if it is no URI
     */
    static URI resolve(URI base, String reference) {
        boolean lacksPath = !base.isOpaque() && base.getRawPath().isEmpty();
        return (lacksPath ? base.resolve("/") : base).resolve(escape(reference)).normalize();
    }

    static String beforeFragment(String reference) {
        int hash = reference.indexOf('#');
        return hash < 0 ? reference : reference.substring(0, hash);
    }

    static String fragment(String reference) {
        int hash = reference.indexOf('#');
        String escaped = hash < 0 ? "" : escape(reference.substring(hash + 1));
        return URLDecoder.decode(escaped.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    private @Nullable URI idOf(String file) {
        try {
            JsonNode tree = StrictJson.parseSchema(file, text(file));
            JsonNode id = tree.has("$id") ? tree.path("$id") : tree.path("id");
            return id.isTextual() ? resolve(addressOf(file), beforeFragment(id.textValue())) : null;
        } catch (InvalidContractException | IllegalArgumentException notASchema) {
            return null;
        }
    }

    /** People and generators leave spaces and brackets in references. */
    private static String escape(String text) {
        return NOT_IN_URI
                .matcher(text)
                .replaceAll(found ->
                        URLEncoder.encode(found.group(), StandardCharsets.UTF_8).replace("+", "%20"));
    }
}
