package orders

import io.tailrace.client.Command
import io.tailrace.client.OrderingKey
import io.tailrace.client.RowType
import io.tailrace.client.TailraceCommand
import io.tailrace.executor.handler.Handlers
import io.tailrace.executor.method.OnCommand
import io.tailrace.spring.test.TailraceTest
import io.tailrace.testing.Run
import io.tailrace.testing.TailraceTesting
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test
import org.springframework.beans.factory.annotation.Autowired

@JvmInline value class Num(val value: Int)

@TailraceCommand("plain") data class Plain(@OrderingKey val num: Num)

@TailraceCommand("boxed") data class Boxed(@OrderingKey val num: Num?)

@TailraceTest
class OrdersTest {
    @Autowired lateinit var orders: Orders

    @Autowired lateinit var testing: TailraceTesting

    @Test
    fun `an order gets its receipt`() {
        orders.place(7, "c-1")

        assertThat(testing.drain().map { "${it.name()} ${it.key().get()} ${it.outcome()}" })
            .containsExactly("sales.order-placed 7 COMPLETED", "send-receipt 7 COMPLETED")
    }

    @Test
    fun `only a property with a default may be missing`() {
        fun outcome(json: String) = testing.run(Command.of("send-receipt").json(json)).outcome()

        assertThat(outcome("""{"orderId": 7, "customer": "c-1"}""")).isEqualTo(Run.Outcome.COMPLETED)
        assertThat(outcome("""{"orderId": 7}""")).isEqualTo(Run.Outcome.DEAD)
        assertThat(outcome("""{"customer": "c-1"}""")).isEqualTo(Run.Outcome.DEAD)
    }

    @Test
    fun `a value class gives one key, and is refused where it would give another`() {
        assertThat(RowType.ofCommand(Plain::class.java).keyOf(Plain(Num(3)))).contains("3")
        assertThatThrownBy { RowType.ofCommand(Boxed::class.java).keyOf(Boxed(Num(3))) }.hasMessageContaining("value class")
    }

    @Test
    fun `a handler may be final, but cannot suspend`() {
        class Final {
            @OnCommand internal fun send(receipt: SendReceipt): Unit? = null
        }
        class Suspending {
            @OnCommand suspend fun send(receipt: SendReceipt) {}
        }

        assertThat(Handlers.builder().addMethods(Final()).build().names()).containsExactly("send-receipt")
        assertThatThrownBy { Handlers.builder().addMethods(Suspending()) }.hasMessageContaining("runBlocking")
    }
}
