package org.springframework.samples.petclinic;

import org.springframework.context.ApplicationEvent;
import org.springframework.modulith.events.Externalized;

/** An application's event in a package that begins as Spring's own do. */
@Externalized("visits")
public class VisitBooked extends ApplicationEvent {
    private static final long serialVersionUID = 1;

    public VisitBooked(String id) {
        super(id);
    }
}
