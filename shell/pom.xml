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
  <artifactId>skep-shell</artifactId>
  <name>skep shell</name>

  <properties>
    <skep.test.forks>${skep.test.waiting.forks}</skep.test.forks>
    <!-- The classes that start processes come first, so that no JVM runs alone at the end. -->
    <surefire.runOrder>alphabetical</surefire.runOrder>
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
      <groupId>skep</groupId>
      <artifactId>skep-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-spec</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-health</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-compose</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-common</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-ingress</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-core</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-cluster</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-ssh-bootstrap</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-tui</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-project</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-picocli</artifactId>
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
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-toml</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <!-- Only tests import it here, but the scope test would take it out of the jar. -->
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.pcollections</groupId>
      <artifactId>pcollections</artifactId>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>skep</groupId>
      <artifactId>skep-cluster</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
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
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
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
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <!-- Compiles the jar's entry point, which an old Java can load. In a later phase, the new class
                 would make the next build compile the tests again. -->
            <id>java-8</id>
            <phase>compile</phase>
            <goals>
              <goal>compile</goal>
            </goals>
            <configuration>
              <release>8</release>
              <compileSourceRoots>
                <compileSourceRoot>${project.basedir}/src/main/java8</compileSourceRoot>
              </compileSourceRoots>
              <proc>none</proc>
              <compilerArgs combine.self="override">
                <arg>-Xlint:all,-options</arg>
                <arg>-Werror</arg>
              </compilerArgs>
              <annotationProcessorPaths combine.self="override" />
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <id>fat-jar</id>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <outputFile>${project.basedir}/target/skep.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <!-- leaves out classes that nothing refers to -->
              <minimizeJar>true</minimizeJar>
              <filters>
                <!-- These find their own classes by name, or their native code does, so they stay whole. -->
                <filter>
                  <artifact>skep:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                  <excludes>
                    <!-- ModelJson finds each JSON adapter by its name, when it is first needed -->
                    <exclude>META-INF/services/io.avaje.jsonb.*</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>org.jgroups:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.jline:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>com.github.docker-java:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>com.fasterxml.jackson.*:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.eclipse.jetty*:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>com.github.mwiede:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.avaje:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.netty:*</artifact>
                  <includes>
                    <include>**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>com.github.luben:*</artifact>
                  <includes>
                    <include>com/**</include>
                    <include>darwin/**</include>
                    <include>linux/aarch64/**</include>
                    <include>linux/amd64/**</include>
                  </includes>
                </filter>
                <!-- Each entry of the jar costs the daemon memory. Of BouncyCastle only certificates, their
                     requests and scrypt are used, with the JDK's own providers beneath. -->
                <filter>
                  <artifact>org.bouncycastle:*</artifact>
                  <excludes>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>org/bouncycastle/jcajce/provider/**</exclude>
                    <!-- names a provider that needs them: a Java that lacks one of the providers it
                         is configured for, as a small runtime does, would look it up here -->
                    <exclude>META-INF/services/java.security.Provider</exclude>
                    <exclude>org/bouncycastle/oer/**</exclude>
                    <exclude>org/bouncycastle/pqc/**</exclude>
                  </excludes>
                </filter>
                <!-- The API's server would load the headers of HTTP/2 at each start. -->
                <filter>
                  <artifact>org.eclipse.jetty.http2:*</artifact>
                  <excludes>
                    <exclude>META-INF/services/**</exclude>
                    <exclude>org/eclipse/jetty/http2/hpack/HpackFieldPreEncoder.class</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.EC</exclude>
                    <!-- of the libraries; ours is written below -->
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/DEPENDENCIES</exclude>
                    <!-- JGroups' copy of the Apache License, which would look like skep's -->
                    <exclude>LICENSE</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>META-INF/versions/*/OSGI-INF/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE.txt</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE.md</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/NOTICE.md</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <addHeader>false</addHeader>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Main-Class>skep.JavaVersionCheck</Main-Class>
                    <Git-Commit>${skep.commit}</Git-Commit>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Multi-Release>true</Multi-Release>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- sets skep.commit: from git, else from what `git archive` has filled in, else `unknown` -->
            <id>commit</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <exportAntProperties>true</exportAntProperties>
              <target>
                <exec executable="sh" dir="${project.basedir}/.." outputproperty="git.output">
                  <arg value="-c" />
                  <arg value="git --git-dir=.git describe --always --dirty --abbrev=40 --exclude='*' 2>/dev/null || :" />
                </exec>
                <condition property="skep.commit" value="${git.output}">
                  <matches string="${git.output}" pattern="^[0-9a-f]+(-dirty)?$" />
                </condition>
                <property file="${project.basedir}/../.mvn/archive.properties" />
                <condition property="skep.commit" value="${archived.commit}" else="unknown">
                  <matches string="${archived.commit}" pattern="^[0-9a-f]+$" />
                </condition>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- a jar that runs by itself: `target/skep node ls`, and still `java -jar target/skep` -->
            <id>program</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- ./skep runs this copy of the launcher. -->
                <unzip src="${project.basedir}/target/skep.jar" dest="${project.basedir}/target">
                  <patternset includes="skep/bootstrap/launch.sh" />
                  <flattenmapper />
                </unzip>
                <concat destfile="${project.basedir}/target/skep" binary="true" overwrite="true" force="true">
                  <fileset file="${project.basedir}/src/main/sh/self.sh" />
                  <fileset file="${project.basedir}/target/launch.sh" />
                  <fileset file="${project.basedir}/target/skep.jar" />
                </concat>
                <chmod file="${project.basedir}/target/skep" perm="755" />
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- One report over all modules, in target/site/jacoco-aggregate. Every test counts for all of them. -->
    <profile>
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>report</id>
                <phase>test</phase>
                <goals>
                  <goal>report-aggregate</goal>
                </goals>
                <configuration>
                  <title>skep</title>
                  <includeCurrentProject>true</includeCurrentProject>
                  <includes>
                    <include>skep/**</include>
                  </includes>
                  <excludes>
                    <exclude>**/*JsonAdapter*</exclude>
                    <exclude>**/*JsonComponent*</exclude>
                  </excludes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
