<?xml version="1.0" encoding="UTF-8"?>
<!-- Creates Bowline's tables. Include this file: Liquibase would send an included SQL file as one
     statement, which MariaDB and MySQL refuse. A rollback keeps the tables, since they may hold
     messages. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-4.0.xsd"
    logicalFilePath="bowline/liquibase.xml">
  <changeSet id="tables-postgresql" author="bowline" dbms="postgresql" runOnChange="true">
    <sqlFile path="bowline/schema-postgresql.sql" splitStatements="false"/>
    <sqlFile path="bowline/retry-postgresql.sql" splitStatements="false"/>
    <sqlFile path="bowline/scheduled-postgresql.sql" splitStatements="false"/>
    <rollback/>
  </changeSet>
  <!-- Liquibase records no change set that fails, so the next start tries it again. -->
  <changeSet id="vacuum-postgresql" author="bowline" dbms="postgresql" runOnChange="true" failOnError="false">
    <sqlFile path="bowline/vacuum-postgresql.sql" splitStatements="false"/>
    <rollback/>
    <modifySql>
      <replace replace="raise warning" with="raise exception"/>
    </modifySql>
  </changeSet>
  <changeSet id="tables-mysql" author="bowline" dbms="mariadb,mysql" runOnChange="true">
    <sqlFile path="bowline/schema-mysql.sql" stripComments="true"/>
    <sqlFile path="bowline/retry-mysql.sql" stripComments="true"/>
    <sqlFile path="bowline/scheduled-mysql.sql" stripComments="true"/>
    <rollback/>
    <modifySql>
      <replace replace=") character set utf8mb4" with=") engine=InnoDB character set utf8mb4"/>
    </modifySql>
  </changeSet>
  <changeSet id="tables-h2" author="bowline" dbms="h2" runOnChange="true">
    <sqlFile path="bowline/schema-h2.sql" splitStatements="false"/>
    <sqlFile path="bowline/retry-h2.sql" splitStatements="false"/>
    <sqlFile path="bowline/scheduled-h2.sql" splitStatements="false"/>
    <rollback/>
  </changeSet>
</databaseChangeLog>
