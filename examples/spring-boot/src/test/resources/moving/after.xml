<?xml version="1.0" encoding="UTF-8"?>
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-4.0.xsd">
  <include file="moving/before.xml"/>
  <include file="bowline/liquibase.xml"/>
  <changeSet id="notes" author="shop">
    <sqlFile path="moving/after/V2__notes.sql"/>
  </changeSet>
</databaseChangeLog>
