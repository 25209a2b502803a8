package billing;

import io.micronaut.runtime.Micronaut;

public class Service {
    public static void main(String[] arguments) {
        Micronaut.run(Service.class, arguments);
    }
}
