<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.tailrace</groupId>
    <artifactId>tailrace</artifactId>
    <version>0.9.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>tailrace-formats</artifactId>
  <name>Tailrace :: formats</name>
  <description>
    Checks and encodes payloads by contracts in JSON Schema, Avro and Protobuf, and talks to a schema registry.
  </description>

  <properties>
    <module.name>io.tailrace.formats</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>contract</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Only its meta-schemas and its checks of addresses and host names are used. Tests also use its validator. -->
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <version>3.0.9</version>
      <exclusions>
        <!-- Only the validator needs Jackson 3. -->
        <exclusion>
          <groupId>tools.jackson.core</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>tools.jackson.dataformat</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.ethlo.time</groupId>
          <artifactId>itu</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.google.re2j</groupId>
      <artifactId>re2j</artifactId>
      <!-- The version of the embedded broker, which shares the jar. -->
      <version>1.8</version>
    </dependency>
    <dependency>
      <groupId>org.apache.avro</groupId>
      <artifactId>avro</artifactId>
      <version>1.12.2</version>
      <exclusions>
        <!-- Only Avro's container files need it. -->
        <exclusion>
          <groupId>org.apache.commons</groupId>
          <artifactId>commons-compress</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.squareup.wire</groupId>
      <artifactId>wire-runtime-jvm</artifactId>
      <version>7.2.2</version>
    </dependency>
    <!-- Only its parser of .proto text is used, which needs neither Guava nor the code generators. -->
    <dependency>
      <groupId>com.squareup.wire</groupId>
      <artifactId>wire-schema-jvm</artifactId>
      <version>7.2.2</version>
      <exclusions>
        <exclusion>
          <groupId>com.google.guava</groupId>
          <artifactId>guava</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.palantir.javapoet</groupId>
          <artifactId>javapoet</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.squareup</groupId>
          <artifactId>javapoet</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.squareup</groupId>
          <artifactId>kotlinpoet-jvm</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Wire needs it, and the published pom no longer names Wire. -->
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-stdlib</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- For the validator with which the tests compare. -->
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>${jackson3.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
      <version>${protobuf.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.tailrace</groupId>
      <artifactId>test-kit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Puts the meta-schemas beside SchemaFiles, where they cannot meet those of an application's validator. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>meta-schemas</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.networknt</groupId>
                  <artifactId>json-schema-validator</artifactId>
                  <overWrite>true</overWrite>
                </artifactItem>
              </artifactItems>
              <includes>draft*/**</includes>
              <outputDirectory>${project.build.outputDirectory}/io/tailrace/formats/json</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise a second build would relocate into the jar of the first. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <!-- Applications have other versions of these libraries, so the jar holds a copy under other names, and the
           published pom leaves them out. Within this build, other modules still get them as dependencies.
           List each in the root pom's relocated.libraries and in META-INF/relocated/README.txt, and put its licence
           text beside that file unless it is the Apache License. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <artifactSet>
                <includes>
                  <include>com.networknt:json-schema-validator</include>
                  <include>com.google.re2j:re2j</include>
                  <include>org.apache.avro:avro</include>
                  <include>com.squareup.*:*</include>
                </includes>
              </artifactSet>
              <filters>
                <!-- Any other file would keep its name, and could hide one of the application's. -->
                <filter>
                  <artifact>*:*</artifact>
                  <includes>
                    <include>io/tailrace/**</include>
                    <include>com/**</include>
                    <include>org/**</include>
                    <include>okio/**</include>
                    <include>ucd/**</include>
                    <include>META-INF/LICENSE</include>
                    <include>META-INF/NOTICE</include>
                    <include>META-INF/maven/**</include>
                    <include>META-INF/relocated/**</include>
                    <include>META-INF/services/**</include>
                  </includes>
                </filter>
              </filters>
              <!-- Outside io.tailrace, so that log levels and the rules for Tailrace's code do not apply to them. -->
              <relocations>
                <relocation>
                  <pattern>com.networknt.</pattern>
                  <shadedPattern>tailrace.relocated.com.networknt.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>ucd.</pattern>
                  <shadedPattern>tailrace.relocated.ucd.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.re2j.</pattern>
                  <shadedPattern>tailrace.relocated.com.google.re2j.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.avro.</pattern>
                  <shadedPattern>tailrace.relocated.org.apache.avro.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.squareup.wire.</pattern>
                  <shadedPattern>tailrace.relocated.com.squareup.wire.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>okio.</pattern>
                  <shadedPattern>tailrace.relocated.okio.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>META-INF/LICENSE</pattern>
                  <shadedPattern>META-INF/relocated/avro/LICENSE</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>META-INF/NOTICE</pattern>
                  <shadedPattern>META-INF/relocated/avro/NOTICE</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                  </manifestEntries>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
