FROM localhost/stand-in-system
ENV JAVA_HOME=/opt/java/openjdk PATH=/opt/java/openjdk/bin:/usr/share/maven/bin:$PATH
COPY jdk /opt/java/openjdk
COPY maven /usr/share/maven
