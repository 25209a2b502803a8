-- A role that only inserts rows. The inbox functions would let it mark any event as handled.
GRANT USAGE ON SCHEMA ${schema} TO ${role};
REVOKE EXECUTE ON FUNCTION
    ${schema}.begin_delivery(text, uuid),
    ${schema}.complete_delivery(text, uuid),
    ${schema}.purge_inbox(text, interval, integer)
    FROM ${role};
