<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <!-- The script check replaces the version. -->
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>io.tailrace.examples</groupId>
  <artifactId>class-path</artifactId>
  <version>1</version>

  <properties>
    <java.version>25</java.version>
    <tailrace.version>0.9.0-SNAPSHOT</tailrace.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-bom</artifactId>
        <version>${tailrace.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-json</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-web</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <!-- Brings json-schema-validator 3 so indirectly that Maven would prefer a version of Tailrace's. -->
    <dependency>
      <groupId>io.modelcontextprotocol.sdk</groupId>
      <artifactId>mcp</artifactId>
      <version>2.2.1</version>
    </dependency>
    <!-- Older than Tailrace's Avro on purpose. Maven prefers this version to any of Tailrace's. -->
    <dependency>
      <groupId>org.apache.avro</groupId>
      <artifactId>avro</artifactId>
      <version>1.11.5</version>
    </dependency>
  </dependencies>

  <profiles>
    <!-- The application without a web server. -->
    <profile>
      <id>worker</id>
    </profile>
    <!-- The application with WebFlux, which Boot gives up if it finds Jersey. -->
    <profile>
      <id>reactive</id>
      <dependencies>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-webflux</artifactId>
        </dependency>
      </dependencies>
    </profile>
    <!-- The application with Spring Modulith, whose 2.1 is built for Boot 4.1 and newer. -->
    <profile>
      <id>modulith</id>
      <dependencies>
        <dependency>
          <groupId>org.springframework.modulith</groupId>
          <artifactId>spring-modulith-starter-jdbc</artifactId>
          <version>2.1.1</version>
        </dependency>
      </dependencies>
    </profile>

    <!-- What an application without handlers adds. -->
    <profile>
      <id>starter</id>
      <dependencies>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-spring-boot-starter</artifactId>
        </dependency>
      </dependencies>
    </profile>
    <!-- With their dependencies, these are all artifacts of Tailrace's BOM but the adapter. -->
    <profile>
      <id>everything</id>
      <properties>
        <!-- As the manual asks of an application that embeds the engine or the router. -->
        <kafka.version>4.4.0</kafka.version>
      </properties>
      <dependencies>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-spring-boot-starter-executor</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-spring-boot-starter-test</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-formats</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-console</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-migrations</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-opentelemetry</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>cdc-engine</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>outbox-router</artifactId>
        </dependency>
      </dependencies>
    </profile>
    <!-- What the application with Spring Modulith adds to everything. -->
    <profile>
      <id>adapter</id>
      <dependencies>
        <dependency>
          <groupId>io.tailrace</groupId>
          <artifactId>tailrace-spring-modulith</artifactId>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
