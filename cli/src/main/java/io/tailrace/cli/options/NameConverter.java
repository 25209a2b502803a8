package io.tailrace.cli.options;

import io.tailrace.operations.TypedText;
import picocli.CommandLine.ITypeConverter;

/** Trims an argument that is a name. Not for keys and tenants, which can have outer blanks. */
public final class NameConverter implements ITypeConverter<String> {

    @Override
    public String convert(String typed) {
        return TypedText.trim(typed);
    }
}
