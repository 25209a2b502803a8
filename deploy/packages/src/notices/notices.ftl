<#-- A template of the license-maven-plugin. FitToJars finds a library's paragraph by the jar in its first line. -->
Third-party notices

This package of Tailrace bundles the libraries below. Each belongs to its authors, and is listed with the licences that
its Maven pom declares. The licence texts and notices that the authors ship are inside the jars, usually in META-INF.
The sources are available from each home page. This file does not state the terms for Tailrace itself.
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.artifactId}-${library.version}.jar
  Library:   ${library.groupId}:${library.artifactId}:${library.version}
<#if library.organization?? && library.organization.name??>
  Authors:   ${library.organization.name?trim}
</#if>
<#if library.url??>
  Home page: ${library.url?trim}
</#if>
<#list library.licenses as licence>
  Licence:   ${(licence.name!"")?trim}<#if licence.url??> <${licence.url?trim}></#if>
</#list>
<#if library.groupId == "io.zonky.test.postgres">
  Contains:  PostgreSQL, under the PostgreSQL License <https://www.postgresql.org/about/licence/>, and the native
             libraries that it links to, each under its own licence
</#if>
</#list>
