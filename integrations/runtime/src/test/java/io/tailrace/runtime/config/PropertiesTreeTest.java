package io.tailrace.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Properties;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;

class PropertiesTreeTest {
    @Test
    void readsListsDottedNamesAndKafkaProperties() {
        assertThat(tree(Map.<String, Object>of(
                        "a[10].b", "late", "a[2].b", 7, "n[x.y].z", "v", "kafka.properties.linger.ms", "5")))
                .isEqualTo(YamlTree.parse(
                                "same",
                                "{a: [{b: '7'}, {b: late}], n: {x.y: {z: v}}, kafka: {properties: {linger.ms: '5'}}}")
                        .root());
    }

    @Test
    void refusesValueBesideFurtherKeys() {
        assertThatThrownBy(() -> tree(Map.of("a.b", "1", "a.b.c", "2")))
                .hasMessageStartingWith("a.b is set in conflicting forms");
    }

    @Property
    void keepsValueOrNamesKey(@ForAll @Chars({'a', '0', '.', '[', ']'}) @StringLength(max = 12) String key) {
        try {
            assertThat(tree(Map.of(key, "value")).toString()).contains("value");
        } catch (InvalidConfigException refused) {
            assertThat(refused).hasMessageContaining("'" + key + "'");
        }
    }

    private static Map<String, Object> tree(Map<String, ?> flat) {
        Properties properties = new Properties();
        properties.putAll(flat);
        return PropertiesTree.of(properties);
    }
}
