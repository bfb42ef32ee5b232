<?xml version="1.0" encoding="UTF-8"?>
<!-- A Dubbo provider or consumer. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>muster.interop</groupId>
    <artifactId>nacos</artifactId>
    <version>1</version>
  </parent>
  <artifactId>nacos-dubbo</artifactId>
  <dependencies>
    <dependency>
      <groupId>org.apache.dubbo</groupId>
      <artifactId>dubbo</artifactId>
      <version>3.3.6</version>
    </dependency>
    <dependency>
      <groupId>com.alibaba.nacos</groupId>
      <artifactId>nacos-client</artifactId>
      <version>2.5.1</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
  <profiles>
    <!-- For tests/interop/sync. The program can then use either registry. -->
    <profile>
      <id>zookeeper</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.curator</groupId>
          <artifactId>curator-x-discovery</artifactId>
          <version>5.9.0</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
