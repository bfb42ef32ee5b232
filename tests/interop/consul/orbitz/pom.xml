<?xml version="1.0" encoding="UTF-8"?>
<!-- One program, for Orbitz's client and for its successor at kiwiproject. They differ in the name of their package,
     which needs.sh gives, and Maven puts into the source in place of __client__. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>muster.interop</groupId>
    <artifactId>nacos</artifactId>
    <version>1</version>
    <relativePath>../../nacos/pom.xml</relativePath>
  </parent>
  <artifactId>consul-orbitz</artifactId>
  <dependencies>
    <dependency>
      <groupId>${client.group}</groupId>
      <artifactId>consul-client</artifactId>
      <version>${client.version}</version>
    </dependency>
  </dependencies>
  <build>
    <sourceDirectory>${build.into}/source</sourceDirectory>
    <resources>
      <resource>
        <directory>src</directory>
        <filtering>true</filtering>
        <targetPath>${build.into}/source</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.3.1</version>
        <configuration>
          <delimiters>
            <delimiter>__</delimiter>
          </delimiters>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
