<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tailrace.examples</groupId>
  <artifactId>two-services</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.parameters>true</maven.compiler.parameters>
    <tailrace.version>0.9.0-SNAPSHOT</tailrace.version>
    <boot.version>4.2.1</boot.version>
    <!-- These options turn off the JVM's warnings about Kafka's compression libraries. -->
    <spring-boot.run.jvmArguments>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</spring-boot.run.jvmArguments>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>tailrace-spring-boot-starter-executor</artifactId>
      <version>${tailrace.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-json</artifactId>
    </dependency>

    <!-- The shop reads contracts, and starts the local servers. -->
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>tailrace-formats</artifactId>
      <version>${tailrace.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>tailrace-spring-boot-dev</artifactId>
      <version>${tailrace.version}</version>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>

    <!-- The billing service runs its engine and router itself. -->
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>cdc-engine</artifactId>
      <version>${tailrace.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>outbox-router</artifactId>
      <version>${tailrace.version}</version>
      <scope>runtime</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
        <version>${boot.version}</version>
        <configuration>
          <mainClass>local.BothServices</mainClass>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
