FROM localhost/stand-in-system
ENV JAVA_HOME=/opt/java/openjdk PATH=/opt/java/openjdk/bin:$PATH
COPY jre /opt/java/openjdk
RUN java -Xshare:dump
