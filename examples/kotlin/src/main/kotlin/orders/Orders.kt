package orders

import io.tailrace.client.OrderingKey
import io.tailrace.client.TailraceCommand
import io.tailrace.client.TailraceEvent
import io.tailrace.executor.method.OnCommand
import io.tailrace.executor.method.OnEvent
import io.tailrace.executor.method.Retry
import io.tailrace.spring.TailraceTemplate
import org.springframework.boot.autoconfigure.SpringBootApplication
import org.springframework.boot.runApplication
import org.springframework.stereotype.Service
import org.springframework.transaction.annotation.Transactional

@TailraceEvent("sales.order-placed")
data class OrderPlaced(@OrderingKey val orderId: Long, val customer: String)

@TailraceCommand("send-receipt")
data class SendReceipt(@OrderingKey val orderId: Long, val customer: String, val copies: Int = 1)

@Service
class Orders(private val tailrace: TailraceTemplate) {
    @Transactional
    fun place(orderId: Long, customer: String) {
        tailrace.publish(OrderPlaced(orderId, customer))
    }

    @OnEvent(subscription = "receipts")
    fun confirm(order: OrderPlaced) {
        tailrace.schedule(SendReceipt(order.orderId, order.customer))
    }

    @OnCommand(external = true, retry = Retry(maxAttempts = 10))
    fun send(receipt: SendReceipt) = repeat(receipt.copies) { println("Receipt for order ${receipt.orderId}") }
}

@SpringBootApplication
class Application

fun main(args: Array<String>) {
    runApplication<Application>(*args)
}
