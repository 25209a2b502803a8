<#-- A template of the license-maven-plugin. FitToJars finds a library's paragraph by the jar in its first line.
     AddLicences reads the lines Library and Licence, and adds the lines Text. -->
Third-party notices

This package of Tailrace bundles the libraries below. Each belongs to its authors, and is listed with the licences that
its Maven pom declares. The lines "Text" say where the licence texts are, also for code that a library embeds: in its
jar, beside the authors' notices, or at the end of this file. The sources are available from each home page.
This file does not state the terms for Tailrace itself.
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
<#if library.artifactId?contains("darwin")>
             Among them are OpenSSL 3, under Apache-2.0, and GNU libiconv <https://www.gnu.org/software/libiconv/> and
             libintl <https://www.gnu.org/software/gettext/>, under LGPL-2.1.
</#if>
</#if>
</#list>
