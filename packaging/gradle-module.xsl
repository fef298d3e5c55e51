<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!--
  Turns a flattened POM into Gradle Module Metadata, so that Gradle resolves it as Maven does.

  Gradle reads a version in a POM as a minimum, and would raise the versions that Spring Boot manages.
  Here such a library has a range from its oldest supported version, and only prefers that of the POM.
-->
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:m="http://maven.apache.org/POM/4.0.0">
  <xsl:output method="text" encoding="UTF-8" />

  <!-- The words artifact:version of the property bowline.oldest. -->
  <xsl:param name="oldest" />
  <xsl:param name="java" />

  <xsl:template match="/m:project">
    <xsl:variable name="required" select="m:dependencies/m:dependency[not(m:optional = 'true')]" />
    <xsl:text>{</xsl:text>
  "formatVersion": "1.1",
  "component": {
    "group": "<xsl:value-of select="m:groupId" />",
    "module": "<xsl:value-of select="m:artifactId" />",
    "version": "<xsl:value-of select="m:version" />"
  },
  "variants": [<xsl:call-template name="variant">
      <xsl:with-param name="usage" select="'api'" />
      <xsl:with-param name="dependencies" select="$required[m:scope = 'compile']" />
    </xsl:call-template>,<xsl:call-template name="variant">
      <xsl:with-param name="usage" select="'runtime'" />
      <xsl:with-param name="dependencies" select="$required[m:scope = 'compile' or m:scope = 'runtime']" />
    </xsl:call-template>
  ]
}
</xsl:template>

  <xsl:template name="variant">
    <xsl:param name="usage" />
    <xsl:param name="dependencies" />
    <xsl:variable name="jar" select="concat(m:artifactId, '-', m:version, '.jar')" />
    {
      "name": "<xsl:value-of select="$usage" />Elements",
      "attributes": {
        "org.gradle.category": "library",
        "org.gradle.dependency.bundling": "external",
        "org.gradle.jvm.version": <xsl:value-of select="$java" />,
        "org.gradle.libraryelements": "jar",
        "org.gradle.usage": "java-<xsl:value-of select="$usage" />"
      },
      "files": [{"name": "<xsl:value-of select="$jar" />", "url": "<xsl:value-of select="$jar" />"}],
      "dependencies": [<xsl:apply-templates select="$dependencies" />
      ]
    }</xsl:template>

  <xsl:template match="m:dependency">
    <xsl:variable name="words" select="concat(' ', normalize-space($oldest), ' ')" />
    <xsl:variable name="from" select="substring-before(substring-after($words, concat(' ', m:artifactId, ':')), ' ')" />
    <!-- Gradle excludes a library only if every path to it does, so the artifacts of a group share their exclusions. -->
    <xsl:variable name="exclusions" select="../m:dependency[m:groupId = current()/m:groupId]/m:exclusions/m:exclusion" />
    <xsl:if test="position() > 1">,</xsl:if>
        {
          "group": "<xsl:value-of select="m:groupId" />",
          "module": "<xsl:value-of select="m:artifactId" />",
          "version": {<xsl:choose>
            <xsl:when test="$from">"requires": "[<xsl:value-of select="concat($from, ',', m:version)" />]", "prefers"</xsl:when>
            <xsl:otherwise>"requires"</xsl:otherwise>
          </xsl:choose>: "<xsl:value-of select="m:version" />"},
          "excludes": [<xsl:apply-templates select="$exclusions" />]
        }</xsl:template>

  <xsl:template match="m:exclusion">
    <xsl:if test="position() > 1">,</xsl:if>
            {"group": "<xsl:value-of select="m:groupId" />", "module": "<xsl:value-of select="m:artifactId" />"}</xsl:template>
</xsl:stylesheet>
