package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;

/** A purchase, which counts how often it was shipped. */
@Entity
public class Purchase {
    @Id
    @GeneratedValue
    private Long id;

    private int shipments;

    public Long id() {
        return id;
    }

    public void ship() {
        shipments++;
    }
}
