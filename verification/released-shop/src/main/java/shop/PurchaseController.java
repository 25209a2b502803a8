package shop;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.spring.TailraceTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
class PurchaseController {
    private final Purchases purchases;
    private final TailraceTemplate tailrace;

    PurchaseController(Purchases purchases, TailraceTemplate tailrace) {
        this.purchases = purchases;
        this.tailrace = tailrace;
    }

    /** Purchases, events and commands commit together. */
    @PostMapping("/purchases")
    @Transactional
    public void buy(@RequestParam(name = "count", defaultValue = "1") int count) {
        for (int i = 0; i < count; i++) {
            String id = purchases.save(new Purchase()).id().toString();
            tailrace.publish(Event.of("shop.purchased").key(id).json(id));
            tailrace.schedule(Command.of("shop.ship").key(id).json(id));
        }
    }

    @GetMapping("/purchases/not-shipped-once")
    public long notShippedOnce() {
        return purchases.countByShipmentsNot(1);
    }
}
