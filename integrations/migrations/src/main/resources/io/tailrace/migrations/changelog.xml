<?xml version="1.0" encoding="UTF-8"?>
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                   xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                   xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
                   logicalFilePath="io/tailrace/migrations/changelog.xml">

  <!-- Liquibase keeps a parameter's first value, so these apply only to those that are unset. -->
  <property name="tailrace_namespace" value=""/>
  <property name="tailrace_source" value=""/>
  <property name="tailrace_schema" value=""/>
  <property name="tailrace_outbox" value=""/>
  <property name="tailrace_internal_command" value=""/>
  <property name="tailrace_only" value=""/>
  <property name="tailrace_grant_insert_to" value=""/>
  <property name="tailrace_grant_to" value=""/>
  <property name="tailrace_grant_executor_to" value=""/>

  <changeSet id="schema" author="tailrace" labels="tailrace" runOnChange="true" runInTransaction="false">
    <customChange class="io.tailrace.migrations.LiquibaseChange">
      <param name="namespace" value="${tailrace_namespace}"/>
      <param name="source" value="${tailrace_source}"/>
      <param name="schema" value="${tailrace_schema}"/>
      <param name="outbox" value="${tailrace_outbox}"/>
      <param name="internalCommand" value="${tailrace_internal_command}"/>
      <param name="only" value="${tailrace_only}"/>
      <param name="grantInsertTo" value="${tailrace_grant_insert_to}"/>
      <param name="grantTo" value="${tailrace_grant_to}"/>
      <param name="grantExecutorTo" value="${tailrace_grant_executor_to}"/>
    </customChange>
    <!-- Earlier releases run on a newer schema, and the tables may hold rows that are not yet delivered. -->
    <rollback/>
  </changeSet>
</databaseChangeLog>
