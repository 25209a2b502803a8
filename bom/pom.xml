<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- No parent, because importing this file would also import the parent's versions of other libraries. -->
  <groupId>io.tailrace</groupId>
  <artifactId>tailrace-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>Tailrace :: bom</name>
  <description>The versions of Tailrace's libraries.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>contract</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>outbox-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>broker</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>postgres</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>cdc-engine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>outbox-router</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>command-executor</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>testing</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-jackson3</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-spring-boot</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-spring-boot3</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-spring-modulith</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>operations</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-runtime</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>tailrace-spring-boot-starter-executor</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tailrace</groupId>
        <artifactId>embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <!-- Lets `mvn spotless:apply` in the root directory pass through this module. -->
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.6.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
