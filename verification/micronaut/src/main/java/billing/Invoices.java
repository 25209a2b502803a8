package billing;

import io.micronaut.data.annotation.GeneratedValue;
import io.micronaut.data.annotation.Id;
import io.micronaut.data.annotation.MappedEntity;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.CrudRepository;

@JdbcRepository(dialect = Dialect.POSTGRES)
interface Invoices extends CrudRepository<Invoices.Invoice, Long> {
    @MappedEntity("joined_invoice")
    record Invoice(@Id @GeneratedValue Long id, String handler, int serial) {}
}
