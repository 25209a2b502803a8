package billing;

import io.micronaut.runtime.Micronaut;

public class Service {
    public static void main(String[] arguments) {
        var context = Micronaut.run(Service.class, arguments);
        // Micronaut does this itself only if it runs a server.
        Runtime.getRuntime().addShutdownHook(new Thread(context::close));
    }
}
