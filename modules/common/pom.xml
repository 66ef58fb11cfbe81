<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>skep</groupId>
    <artifactId>skep-parent</artifactId>
    <version>0.11.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>skep-common</artifactId>
  <name>skep common</name>

  <dependencies>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-api</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-base</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-health</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>
</project>
