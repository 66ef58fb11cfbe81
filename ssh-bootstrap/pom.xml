<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>skep</groupId>
    <artifactId>skep-parent</artifactId>
    <version>0.11.0</version>
  </parent>
  <artifactId>skep-ssh-bootstrap</artifactId>
  <name>skep ssh-bootstrap</name>

  <properties>
    <!-- This module is built beside others that take longer, and should leave them a core. -->
    <skep.test.forks>1</skep.test.forks>
  </properties>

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
      <groupId>com.github.mwiede</groupId>
      <artifactId>jsch</artifactId>
    </dependency>
    <dependency>
      <groupId>io.soabase.record-builder</groupId>
      <artifactId>record-builder-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-base</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-params</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <excludes>
          <!-- The execution `launcher` below writes this file. -->
          <exclude>skep/bootstrap/launch.sh</exclude>
        </excludes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>io.soabase.record-builder</groupId>
              <artifactId>record-builder-processor</artifactId>
              <version>${record.builder.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- Inserts the Perl client into the launcher, which has to be one file on hosts. -->
            <id>launcher</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="launcher" location="${project.build.outputDirectory}/skep/bootstrap/launch.sh" />
                <loadfile property="client" srcFile="${project.basedir}/src/main/perl/daemon-client.pl">
                  <filterchain>
                    <linecontainsregexp negate="true">
                      <regexp pattern="^( *#|use )" />
                    </linecontainsregexp>
                  </filterchain>
                </loadfile>
                <!-- An unchanged launcher keeps its time, so that later modules are not built again. -->
                <dependset>
                  <srcfileset dir="${project.basedir}" includes="pom.xml src/main/perl/* src/main/resources/**/launch.sh" />
                  <targetfileset file="${launcher}" />
                </dependset>
                <copy file="${project.basedir}/src/main/resources/skep/bootstrap/launch.sh" tofile="${launcher}">
                  <filterchain>
                    <replacestring from="daemon_client=''" to="daemon_client='${client}'" />
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
