package shop;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Plays the partner, so that the example needs no second service. */
@RestController
class PartnerEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PartnerEndpoint.class);

    @PostMapping("/partner")
    void receive(@RequestBody Partner.NotifyPartner order) {
        LOG.info("The partner received order {}", order.orderId());
    }
}
