<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>servers</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>${package.name}</baseDirectory>
  <fileSets>
    <fileSet>
      <directory>${stage}/servers</directory>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${stage}/notices</directory>
      <outputDirectory>notices</outputDirectory>
      <includes>
        <include>tailrace-servers.*</include>
      </includes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</assembly>
