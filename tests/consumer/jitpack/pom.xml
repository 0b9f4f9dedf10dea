<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>consumer</groupId>
  <artifactId>jitpack</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>An application that takes one module and the BOM from JitPack; see .ci/jitpack.</description>

  <repositories>
    <repository>
      <id>jitpack</id>
      <url>${jitpack}</url>
    </repository>
  </repositories>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>${paddock.group}</groupId>
        <artifactId>paddock-bom</artifactId>
        <version>${paddock.tag}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>${paddock.group}</groupId>
      <artifactId>${paddock.module}</artifactId>
    </dependency>
  </dependencies>
</project>
